//! Certificates as openssl and keytool write them, against servers that require one.

use super::{Server, run, shell};
use crate::cluster::server_dir;
use crate::common::{Home, free_address, wait};
use crate::versions;

/// The client's certificate is X.509 version 1 where openssl still writes that.
pub(super) const MAKE_CERTIFICATES: &str = "
    key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
    openssl req -x509 $key -keyout ca.key -out ca.pem -subj /CN=ca -days 90
    printf 'subjectAltName=IP:127.0.0.1,DNS:localhost\n' >names
    sign='openssl x509 -req -CA ca.pem -CAkey ca.key -days 90'
    openssl req $key -keyout server.key -subj /CN=server | $sign -extfile names -out server.pem
    openssl req $key -keyout client.key -subj /CN=client | $sign -out client.pem
    echo store-secret >password";

const CONVERT: &str = r"
    printf '\357\273\277' | cat - ca.pem >bom
    sed 's/$/\r/' ca.pem | iconv -t UTF-16 >wide
    sed 's/^/    /' ca.pem >indented
    tr '\n' ' ' <ca.pem >one-line
    base64 -w0 ca.pem >base64
    openssl x509 -in ca.pem -outform der -out ca.der
    openssl x509 -in ca.pem -trustout -addtrust serverAuth -out trusted
    mkdir cas && cp ca.pem names cas
    cat ca.pem client.key client.pem >both
    openssl x509 -in client.pem -outform der -out client.der
    openssl pkey -in client.key -outform der -out key.der
    openssl pkey -in client.key -aes256 -passout file:password -out encrypted
    export='openssl pkcs12 -export -in client.pem -inkey client.key -certfile ca.pem -passout file:password'
    $export -out client.p12
    $export -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1 -out old.p12
    keytool='keytool -J-XX:TieredStopAtLevel=1 -noprompt'
    $keytool -importkeystore -srckeystore client.p12 -srcstorepass:file password \
        -destkeystore client.jks -deststoretype JKS -deststorepass:file password
    $keytool -importcert -file ca.pem -keystore trust.jks -storetype JKS -storepass other-secret
    $keytool -importcert -file ca.pem -keystore trust.p12 -storetype PKCS12 -storepass other-secret
    echo other-secret >other
    head -c 200 client.jks >cut.jks
    head -c 300 ca.pem >cut.pem
    openssl req -new -key client.key -subj /CN=client -out request";

#[test]
fn every_usual_form_of_a_certificate_opens_a_connection() {
    let home = Home::new();
    shell(&home, MAKE_CERTIFICATES);
    shell(&home, CONVERT);
    let (client, peer) = (free_address(), free_address());
    let _etcd = Server::start(
        &home,
        server_dir("etcd", versions::etcd()).join("etcd"),
        &format!(
            "--listen-client-urls=https://{client} --advertise-client-urls=https://{client} --listen-peer-urls=http://{peer} \
             --cert-file=server.pem --key-file=server.key --trusted-ca-file=ca.pem --client-cert-auth"
        ),
    );
    let own_home = home.path("").display().to_string();
    let status = |files: &str| {
        run(&home, &format!("status etcd://{client} --timeout=20s {files}"), &[("HOME", &own_home)])
    };
    let pair = "--cert=client.pem --key=client.key";
    wait("etcd serves", || status(&format!("--cacert=ca.pem {pair}")).code == 0);
    status("--cacert=ca.pem").exits(3);
    let variables = [("ETCDCTL_ENDPOINTS", &*client.to_string()), ("ETCDCTL_CACERT", "ca.pem")];
    run(&home, &format!("status --timeout=20s {pair}"), &variables).exits(0);
    for ca in
        ["bom", "wide", "indented", "one-line", "base64", "ca.der", "trusted", "cas", "~/ca.pem", "trust.jks"]
    {
        status(&format!("--cacert={ca} {pair}")).exits(0);
    }
    for files in [
        "--cacert=ca.pem --cert=both",
        "--cacert=ca.pem --cert=client.der --key=key.der",
        "--cacert=ca.pem --cert=client.pem --key=encrypted",
        "--cacert=ca.pem --cert=old.p12",
        "--cacert=client.p12 --cert=client.p12",
        "--cacert=trust.jks --cert=client.jks",
        "--cacert=trust.p12 --truststore-password-file=other --cert=client.p12",
    ] {
        status(&format!("{files} --keystore-password-file=password")).exits(0);
    }
    for (files, words) in [
        ("--cert=client.p12", ["PKCS#12 store, and needs a password", "--keystore-password-file"]),
        ("--cert=client.jks --keystore-password-file=other", ["JKS store", "does not open it"]),
        ("--cacert=trust.p12", ["needs a password", "--truststore-password-file"]),
        ("--cert=cut.jks", ["JKS", "cut off"]),
        ("--cacert=cut.pem", ["cut.pem", "cut off"]),
        ("--cert=request --key=client.key", ["no certificate", "CERTIFICATE REQUEST"]),
        ("--cert=client.pem --key=server.key", ["server.key", "does not belong"]),
        ("--cert=client.pem --key=encrypted", ["encrypted", "--keystore-password-file"]),
    ] {
        status(files).exits(64).says(&words);
    }
    run(&Home::new(), &format!("config init etcd+https://{client} --to=-"), &[])
        .exits(0)
        .says(&["gets no members"]);
    let config = format!(
        "\u{feff}[clusters.c]\r\nbackend = \"etcd\"\r\nendpoints = [\"https://{client}\"]\r\n\
         tls = {{ ca = \"~/trust.jks\", cert = \"client.jks\", keystore_password_file = \"password\" }}\r\n"
    );
    home.file("quorate.toml", &config);
    run(&home, "lock exec job -- true", &[("HOME", &own_home)]).exits(0);
}

#[test]
fn the_stores_that_a_zookeeper_server_names_are_opened() {
    let home = Home::new();
    shell(&home, MAKE_CERTIFICATES);
    shell(
        &home,
        "openssl pkcs12 -export -in server.pem -inkey server.key -passout file:password -out server.p12
         keytool -noprompt -importcert -file ca.pem -keystore trust.jks -storetype JKS -storepass other-secret",
    );
    let (address, dir) = (free_address(), home.path("").display().to_string());
    let plain = free_address();
    home.file(
        "zoo.cfg",
        &format!(
            "dataDir {dir}data\nclientPort={}\nsecureClientPort : {}\nadmin.enableServer=false\n4lw.commands.whitelist=*\n\
             serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n\
             ssl.keyStore.location={dir}server.p12\nssl.keyStore.password=store\\-secret\n\
             ssl.trustStore.location={dir}trust.jks\nssl.trustStore.password=other-secret\n",
            plain.port(),
            address.port()
        ),
    );
    let jars = server_dir("zookeeper", versions::zookeeper()).join("*");
    let main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
    let line = format!("-Xmx128m -XX:TieredStopAtLevel=1 -cp {} {main} {dir}zoo.cfg", jars.display());
    let _server = Server::start(&home, "java", &line);
    let target =
        format!("zk://{address} --cacert=trust.jks --cert=server.p12 --keystore-password-file=zoo.cfg");
    wait("it serves", || run(&home, &format!("status {target} --timeout=20s"), &[]).code == 0);
    wait("the TLS port is found from the plain one", || {
        run(&home, &format!("check zk://{plain} --only=client-tls --timeout=20s"), &[])
            .stdout
            .contains("bypasses")
    });
    let member = format!("{{ endpoint = \"{address}\", host = {{ local = true }} }}");
    home.file(
        "quorate.toml",
        &format!(
            "[clusters.z]\nbackend = \"zookeeper\"\nendpoints = [\"{address}\"]\nmembers.one = {member}\n"
        ),
    );
    let named = target.replace(&format!("zk://{address}"), "z");
    run(&home, &format!("check {named} --timeout=20s --fail-on=never --save-facts=facts.json"), &[]).exits(0);
    let facts = std::fs::read_to_string(home.path("facts.json")).expect("facts");
    assert!(!facts.contains("-secret"), "{facts}");
    let facts: serde_json::Value = serde_json::from_str(&facts).expect("JSON");
    assert!(facts.to_string().contains(&format!("\"path\":\"{dir}server.p12\"")), "{facts:#}");
}
