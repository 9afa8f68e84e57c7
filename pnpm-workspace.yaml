packages:
  - packages/*
  - packages/core/*
  - packages/features/*
  - packages/edges/*
  - manual
  - peer
  - scripts
  - ui
  - test

# The pinned Node. Otherwise pnpm skips optional packages, such as Vite's native code, that the system's Node is too old for.
nodeVersion: 26.15.1

# For pnpm run by hand; the project's commands run no install scripts.
allowBuilds:
  # Picks the prebuilt addon for this machine; compiles only where there is none.
  classic-level: true
  # Only checks that the platform's binary, a package of its own, is there.
  esbuild: false
  # Prebuilt for each platform, as a package of its own; where there is none the peer says so when GPIO is used.
  koffi: false
  # Would be built for the Node that runs pnpm; scripts/build-addons.mjs builds them for the one that runs the peer.
  i2c-bus: false
  pigpio: false
  spi-device: false
  # Only warns of how its version is asked for.
  protobufjs: false
  # Only checks that the platform's binary, a package of its own, is there.
  "@bufbuild/buf": false
  # Only asks for money.
  core-js: false
  # Of ssh2, for faster ciphers; it has others in JavaScript.
  ssh2: false
  cpu-features: false

overrides:
  # This version uses the same classic-level as we do. Version 8 would bring a second LevelDB addon.
  y-leveldb>level: 10.0.0

# Changes to libraries, each with its reason. The lock file has their hashes.
patchedDependencies:
  # Adds options for the socket and for the address filter, paces answers, and takes an infinite interval. As published, it finds
  # nobody without a default route, speaks only IPv4 on one interface, announces no global address, and answers every query at once.
  "@libp2p/mdns@12.0.44": patches/@libp2p__mdns@12.0.44.patch
  # Adds options for the interfaces, the sockets and the logger, and leaves the process's error handling alone. As published, it
  # polls the interfaces, answers senders on any network, prints to the console, and installs source-map-support.
  "@homebridge/ciao@1.4.2": patches/@homebridge__ciao@1.4.2.patch
  # Makes circuits fit for long use. As published, a relay keeps a copy of all that the dialler sends, buffers without limit for a
  # slow reader, ends a circuit with its reservation, and may pick a circuit or a stale connection to carry a new one. A target
  # leaks listeners and confirmed addresses with its reservations, fails to reserve if the relay's clock is behind, and refuses
  # a relay for good after one failed dial.
  "@libp2p/circuit-relay-v2@4.2.22": patches/@libp2p__circuit-relay-v2@4.2.22.patch
  # Lets a timer be reset more than once. As published, a relay drops a reservation that has just been renewed.
  retimeable-signal@1.0.1: patches/retimeable-signal@1.0.1.patch
  # Replaces a stream that closed while it was being opened, as when two peers dial each other at once. As published, it keeps that
  # stream, and never sends to the peer again. Also declares `removePeer`, for a peer that only a relay still reaches.
  "@libp2p/gossipsub@17.2.9": patches/@libp2p__gossipsub@17.2.9.patch
  # The cipher of @libp2p/pnet. Keeps each stream's state out of the WebAssembly memory, which then never grows. As published, about
  # 5,000 connections or a few large writes exhaust that memory, and all connections fail from then on.
  xsalsa20@1.2.0: patches/xsalsa20@1.2.0.patch
  # Passes errors on, writes without searching or building a document, and exports its types. As published, it prints an error and
  # returns null, so a locked database looks empty, and a failed write looks successful.
  y-leveldb@0.2.0: patches/y-leveldb@0.2.0.patch
  # Lets `KubeConfig` be imported by itself. As published, it loads the generated API, an HTTP client and an OpenID client,
  # which take 11 MB and stall the main thread.
  "@kubernetes/client-node@2.0.3": patches/@kubernetes__client-node@2.0.3.patch
  # Sorts without a locale. The order only makes records comparable, and ICU's collation keeps 2 MB in memory.
  "@libp2p/peer-store@12.0.39": patches/@libp2p__peer-store@12.0.39.patch
