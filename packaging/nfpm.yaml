# The .deb and the .rpm. scripts/package sets the variables, and runs nfpm in the directory where it has collected the files.
name: quorate
version: ${PACKAGE_VERSION}
release: "1"
arch: ${PACKAGE_ARCH}
maintainer: ${PACKAGE_MAINTAINER}
homepage: ${PACKAGE_URL}
license: Apache-2.0
section: admin
priority: optional
description: |-
  Operations toolkit for etcd, ZooKeeper, Consul and Vault
  quorate checks clusters, saves and verifies snapshots, recovers a cluster
  that has lost its quorum, and runs recovery drills on temporary clusters.
  The systemd timers for checks, backups and pruning are not enabled.

contents:
  - { src: archive/quorate, dst: /usr/bin/quorate }
  - { src: quorate, dst: /usr/bin/kubectl-quorate, type: symlink }
  - { dst: /etc/quorate, type: dir, file_info: { mode: 0755 } }
  - { src: archive/systemd/*, dst: /usr/lib/systemd/system/ }
  - { src: man/*, dst: /usr/share/man/man1/ }
  - { src: archive/completions/quorate.bash, dst: /usr/share/bash-completion/completions/quorate }
  - { src: archive/completions/quorate.fish, dst: /usr/share/fish/vendor_completions.d/quorate.fish }
  - { src: archive/completions/_quorate, dst: /usr/share/zsh/vendor-completions/_quorate, packager: deb }
  - { src: archive/completions/_quorate, dst: /usr/share/zsh/site-functions/_quorate, packager: rpm }
  - { src: doc, dst: /usr/share/doc/quorate, type: tree }
  - { src: archive/LICENSE, dst: /usr/share/doc/quorate/copyright, packager: deb }
  - { dst: /usr/share/licenses/quorate, type: dir, packager: rpm, file_info: { mode: 0755 } }
  - { src: archive/LICENSE, dst: /usr/share/licenses/quorate/LICENSE, type: license, packager: rpm }

scripts:
  postinstall: packaging/after-install.sh
  preremove: packaging/before-remove.sh
  postremove: packaging/after-remove.sh

overrides:
  deb:
    depends: [passwd]
    recommends: [ca-certificates]
    suggests: [openssh-client, etcd-server, etcd-client]
  rpm:
    depends: [/usr/sbin/useradd]
    recommends: [ca-certificates]

rpm:
  # The name of the machine would make each build different.
  buildhost: localhost
