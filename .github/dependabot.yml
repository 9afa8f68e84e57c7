# "Dependencies" in docs/internals/releasing.md lists what is updated by hand.
version: 2
updates:
  - package-ecosystem: npm # Includes pnpm and its workspace.
    directory: /
    schedule:
      interval: weekly
    # A hijacked version is usually withdrawn within days. Node's security fixes must not wait, and raise no alert here.
    cooldown:
      default-days: 7
      exclude: [node-linux-*]
    groups:
      # The Node that every package contains. Both architectures must have the same version.
      node:
        patterns: [node-linux-*]
      libp2p:
        patterns: [libp2p, "@libp2p/*", "@multiformats/*", uint8arraylist]
      others:
        patterns: ["*"]
        exclude-patterns: [node-linux-*, libp2p, "@libp2p/*", "@multiformats/*", uint8arraylist]
        update-types: [minor, patch]
    ignore:
      # A new major version of Node can need a newer glibc, and has no long-term support at first.
      - dependency-name: node-linux-*
        update-types: [version-update:semver-major]
      - dependency-name: "@types/node"
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
