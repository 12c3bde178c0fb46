# The Debian and RPM packages. STAGE is the folder with the files that were built for the architecture.
name: isthmus
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: net
maintainer: ${MAINTAINER}
vendor: isthmus
license: Apache-2.0
description: |-
  Kafka-compatible streaming on object storage, across cloud accounts
  Agents speak the Kafka protocol and store records in a bucket. A small
  control plane gives each record its offset. Agents in one account can write
  and agents in another one can read, without a connection between their
  networks.
recommends: [ca-certificates]

contents:
  - {src: "${STAGE}/root/usr/local/bin/isthmus", dst: /usr/bin/isthmus, expand: true, file_info: {mode: 0755}}
  - {src: examples/systemd/isthmus-agent.service, dst: /usr/lib/systemd/system/isthmus-agent.service, file_info: {mode: 0644}}
  - {src: examples/systemd/isthmus-catalog.service, dst: /usr/lib/systemd/system/isthmus-catalog.service, file_info: {mode: 0644}}
  - {src: examples/systemd/isthmus-control.service, dst: /usr/lib/systemd/system/isthmus-control.service, file_info: {mode: 0644}}
  - {src: examples/systemd/isthmus.sysusers, dst: /usr/lib/sysusers.d/isthmus.conf, file_info: {mode: 0644}}
  - {src: examples/systemd/agent.yaml, dst: /etc/isthmus/agent.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: examples/systemd/catalog.yaml, dst: /etc/isthmus/catalog.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: examples/systemd/control.yaml, dst: /etc/isthmus/control.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: "${STAGE}/completions/isthmus.bash", dst: /usr/share/bash-completion/completions/isthmus, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/completions/isthmus.fish", dst: /usr/share/fish/vendor_completions.d/isthmus.fish, expand: true, file_info: {mode: 0644}}
  - {dst: /usr/share/isthmus, type: dir, file_info: {mode: 0755}} # so that rpm removes these folders too
  - {dst: /usr/share/isthmus/monitoring, type: dir, file_info: {mode: 0755}}
  - {dst: /usr/share/isthmus/monitoring/dashboards, type: dir, file_info: {mode: 0755}}
  - {src: charts/isthmus/monitoring/alerts.yaml, dst: /usr/share/isthmus/monitoring/alerts.yaml, file_info: {mode: 0644}}
  - {src: charts/isthmus/monitoring/dashboards/*.json, dst: /usr/share/isthmus/monitoring/dashboards/, file_info: {mode: 0644}}

  - {packager: deb, src: "${STAGE}/completions/_isthmus", dst: /usr/share/zsh/vendor-completions/_isthmus, expand: true, file_info: {mode: 0644}}
  - {packager: deb, src: README.md, dst: /usr/share/doc/isthmus/README.md, file_info: {mode: 0644}}
  - {packager: deb, src: scripts/package/deb/copyright, dst: /usr/share/doc/isthmus/copyright, file_info: {mode: 0644}}
  - {packager: deb, src: "${STAGE}/THIRD-PARTY-LICENSES", dst: /usr/share/doc/isthmus/THIRD-PARTY-LICENSES, expand: true, file_info: {mode: 0644}}
  - {packager: deb, src: scripts/package/deb/lintian-overrides, dst: /usr/share/lintian/overrides/isthmus, file_info: {mode: 0644}}
  - {packager: deb, src: "${STAGE}/changelog.gz", dst: /usr/share/doc/isthmus/changelog.gz, expand: true, file_info: {mode: 0644}}

  - {packager: rpm, src: "${STAGE}/completions/_isthmus", dst: /usr/share/zsh/site-functions/_isthmus, expand: true, file_info: {mode: 0644}}
  - {packager: rpm, src: README.md, dst: /usr/share/doc/isthmus/README.md, type: doc, file_info: {mode: 0644}}
  - {packager: rpm, src: LICENSE, dst: /usr/share/licenses/isthmus/LICENSE, type: license, file_info: {mode: 0644}}
  - {packager: rpm, src: "${STAGE}/THIRD-PARTY-LICENSES", dst: /usr/share/licenses/isthmus/THIRD-PARTY-LICENSES, type: license, expand: true, file_info: {mode: 0644}}

overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers | systemd-sysusers]
    scripts:
      postinstall: scripts/package/deb/postinst
      preremove: scripts/package/deb/prerm
      postremove: scripts/package/deb/postrm
  rpm:
    depends: [systemd]
    scripts:
      postinstall: scripts/package/rpm/post
      preremove: scripts/package/rpm/preun
      postremove: scripts/package/rpm/postun

rpm:
  group: System Environment/Daemons
  buildhost: localhost
