# A tag such as v0.6.0 makes the files of a release with deploy/package/release.sh. If the checks pass, it attaches them to a release of this
# repository, and pushes the image to this repository's place in GitHub's registry. A run by hand makes the files and publishes nothing.
# It has never run on GitHub; `.ci/long workflow` lints it, and `.ci/long release-files` runs the script.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
  # Used in lower case.
  IMAGE: ghcr.io/${{ github.repository }}

jobs:
  checks:
    uses: ./.github/workflows/checks.yml

  # Training runs the program, so each architecture has a runner of its own.
  program:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo apt-get update && sudo apt-get install --yes buildah dpkg-dev
      - run: rustup toolchain install && rustup component add llvm-tools
      - run: deploy/package/release.sh ${TAG:+--tag "$TAG"} --repository "${IMAGE,,}" --out files program
      - run: sudo apt-get install --yes ./files/*.deb && PYTHONPATH=tests/support python3 tests/deploy/installed.py /usr/bin/holdfast
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: files

  portable:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: azure/setup-helm@v5
      - run: deploy/package/release.sh ${TAG:+--tag "$TAG"} --repository "${IMAGE,,}" --out files libraries chart
      - uses: actions/upload-artifact@v7
        with:
          name: portable
          path: files

  publish:
    if: github.event_name == 'push'
    needs: [checks, program, portable]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: files
          merge-multiple: true
      - run: deploy/package/release.sh --tag "$TAG" --out files checksums
      - name: Push one image for both architectures
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          buildah manifest create both
          for archive in files/holdfast-*-image-*.tar; do
            buildah manifest add both "docker-archive:$archive"
          done
          buildah manifest push --all both "docker://${IMAGE,,}:${TAG#v}"
      - run: gh release create "$TAG" --verify-tag --title "Holdfast ${TAG#v}" --notes "CHANGELOG.md lists the changes." files/*
