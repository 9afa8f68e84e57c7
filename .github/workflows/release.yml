# Tests and publishes the version in package.json. See docs/internals/releasing.md.
name: Release

# Not started by a tag: by default, GitHub Pages refuses deployments from tags. The last job creates the tag.
on: workflow_dispatch

permissions:
  contents: read

concurrency: release

env:
  RELEASE_ADDRESS: ${{ vars.RELEASE_ADDRESS }}
  BASE_IMAGE_URL: ${{ vars.BASE_IMAGE_URL }}
  BASE_IMAGE_SHA256: ${{ vars.BASE_IMAGE_SHA256 }}

jobs:
  check:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # For the tags.
          persist-credentials: false
      - run: .ci/release check

  test:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        command: [.ci/run, .ci/run system]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests build the last release.
          persist-credentials: false
      - run: .ci/in-debian --privileged ${{ matrix.command }}

  # It has no secret, because it runs the code of dependencies. It starts on a new machine, and restores no cache that another run could have written.
  build:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: .ci/in-debian .ci/release build
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          name: unsigned
          path: release
          include-hidden-files: true
          retention-days: 7

  # The only job with the release key. It builds and installs nothing.
  sign:
    needs: build
    environment: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: unsigned
          path: ${{ runner.temp }}/unsigned # In the checkout, the build's files could replace a script.
      - run: .ci/release sign "$RUNNER_TEMP/unsigned/artifact.tar"
        env:
          PI_CONTROLLER_SIGNING_KEY: ${{ secrets.PI_CONTROLLER_SIGNING_KEY }}
          PI_CONTROLLER_SIGNING_PASSPHRASE: ${{ secrets.PI_CONTROLLER_SIGNING_PASSPHRASE }}
      - run: .ci/release check-size
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          path: release
          include-hidden-files: true # Publish every file that the checksums name.
          retention-days: 7 # Time to repeat a job below.

  publish:
    needs: sign
    permissions:
      pages: write
      id-token: write # Proves to GitHub Pages which branch is deployed.
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - id: deployment
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0

  # The next release replaces the site, so each version's downloads are also kept in a GitHub release.
  archive:
    needs: publish
    permissions:
      contents: write
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: github-pages
      - run: .ci/release archive artifact.tar
        env:
          GH_TOKEN: ${{ github.token }}
