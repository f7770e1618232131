//! MIT's KDC on a port of its own, with the realm `QUORATE.TEST` or another one.

use crate::common::{Home, free_address, wait};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};

/// Its home has `krb5.conf`, and `NAME.keytab` for each principal.
pub(crate) struct Kdc {
    process: Option<Child>,
    pub(crate) address: SocketAddr,
    pub(crate) home: Home,
}

impl Kdc {
    pub(crate) fn start() -> Kdc {
        Kdc::start_realm("QUORATE.TEST")
    }

    pub(crate) fn start_realm(realm: &str) -> Kdc {
        let mut kdc = Kdc { process: None, address: free_address(), home: Home::new() };
        let (address, dir) = (kdc.address, kdc.path(""));
        kdc.home.file(
            "krb5.conf",
            &format!(
                "[libdefaults]\n default_realm = {realm}\n dns_lookup_kdc = false\n udp_preference_limit = 1\n\
                 [realms]\n {realm} = {{\n kdc = {address}\n kdc_listen = {address}\n kdc_tcp_listen = {address}\n \
                 max_renewable_life = 1d\n database_name = {dir}/principals\n key_stash_file = {dir}/stash\n }}\n"
            ),
        );
        kdc.run("kdb5_util create -s -P test");
        kdc.restart(0);
        kdc
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.home.path(name).display().to_string()
    }

    fn prepare(&self, line: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-ec", &format!("PATH=$PATH:/usr/sbin; {line}")]).current_dir(self.home.path(""));
        command.envs(["KRB5_CONFIG", "KRB5_KDC_PROFILE"].map(|name| (name, self.path("krb5.conf"))));
        command.env("KRB5CCNAME", self.path("cache"));
        command
    }

    /// A line for the shell, such as `kinit …`.
    pub(crate) fn run(&self, line: &str) {
        let output = self.prepare(line).output().expect("sh runs");
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// `options` are those of `addprinc`. The keytab has the first part of the name.
    pub(crate) fn add(&self, principal: &str, options: &str) {
        let name = principal.split('/').next().expect("a name");
        self.run(&format!(
            "kadmin.local addprinc -randkey {options} {principal}; kadmin.local ktadd -k {name}.keytab {principal}"
        ));
    }

    pub(crate) fn restart(&mut self, clock_ahead_s: i64) {
        self.stop();
        let clock =
            format!("FAKETIME={clock_ahead_s:+} LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1)");
        let mut command = self.prepare(&format!("{clock} exec krb5kdc -n"));
        self.process = Some(command.stderr(Stdio::null()).spawn().expect("sh runs"));
        wait("the KDC listens", || TcpStream::connect(self.address).is_ok());
    }

    pub(crate) fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

/// A KDC that answers every request with KDC_ERR_SVC_UNAVAILABLE. MIT's does that only while its LDAP directory is down.
pub(crate) fn start_unavailable_kdc(realm: &str) -> SocketAddr {
    let der = |tag: u8, body: &[u8]| [&[tag, u8::try_from(body.len()).expect("a short form")], body].concat();
    let field = |number: u8, tag: u8, body: &[u8]| der(0xa0 + number, &der(tag, body));
    let name = [der(0x1b, b"krbtgt"), der(0x1b, realm.as_bytes())].concat();
    // KRB-ERROR of RFC 4120: version, type, time, microseconds, code, realm, and the server's name.
    let fields = [
        field(0, 2, &[5]),
        field(1, 2, &[30]),
        field(4, 0x18, b"20270101000000Z"),
        field(5, 2, &[0]),
        field(6, 2, &[29]),
        field(9, 0x1b, realm.as_bytes()),
        field(10, 0x30, &[field(0, 2, &[2]), field(1, 0x30, &name)].concat()),
    ];
    let error = der(0x7e, &der(0x30, &fields.concat()));
    let answer = [&u32::try_from(error.len()).expect("a length").to_be_bytes()[..], &error].concat();
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut length = [0; 4];
            let _ = stream
                .read_exact(&mut length)
                .and_then(|()| stream.read_exact(&mut vec![0; u32::from_be_bytes(length) as usize]))
                .and_then(|()| stream.write_all(&answer));
        }
    });
    address
}

impl Drop for Kdc {
    fn drop(&mut self) {
        self.stop();
    }
}
