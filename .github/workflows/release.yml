name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Compare the tag with Cargo.toml
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
          cache: false
      - name: Install the compilers
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends protobuf-compiler libprotobuf-dev
          rustup toolchain install 1.95.0 --profile minimal
          rustup default 1.95.0
      - run: make dist
        env:
          PACKAGE_MAINTAINER: ${{ vars.PACKAGE_MAINTAINER }}
          PACKAGE_URL: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist/
          if-no-files-found: error
      - run: make site
      - uses: actions/upload-artifact@v4
        with:
          name: site
          path: target/site/
          if-no-files-found: error

  # A job of its own: the build runs the code of all dependencies, and must not have the right to write.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist/
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          (cd dist && sha256sum --check SHA256SUMS)
          if grep -qx '## Unreleased' CHANGELOG.md; then echo "CHANGELOG.md still has the heading Unreleased" >&2 && exit 1; fi
          awk '/^## / { section++; next } section == 1' CHANGELOG.md >notes.md
          options=(--verify-tag --title "quorate ${GITHUB_REF_NAME#v}" --notes-file notes.md)
          [[ $GITHUB_REF_NAME != *-* ]] || options+=(--prerelease)
          gh release create "$GITHUB_REF_NAME" "${options[@]}" dist/*

  # The action downloads the new release, as it does for a user.
  gate:
    needs: publish
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Start etcd
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends etcd-server
          sudo systemctl start etcd
      - uses: ./
        with:
          version: ${{ github.ref_name }}
          target: etcd://127.0.0.1:2379
          only: quorum-lost,linearizable-read
          fail-on: warning
          timeout: 10s
          reports: |
            junit=reports/quorate.xml
            sarif=reports/quorate.sarif
