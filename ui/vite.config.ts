import { defineConfig } from "vite";
import { BROWSERS } from "./browsers.ts";
import { firstPageChunks } from "./chunks.ts";
import { checkFirstLoad } from "./first-load.ts";
import { inlineScript } from "./inline-script.ts";
import { serviceWorker } from "./service-worker.ts";

/** The peer to which `vite dev` proxies API calls. */
const peerUrl = process.env["PI_CONTROLLER_PEER_URL"] ?? "http://127.0.0.1:8080";

/** The budget for the uncompressed script that the first tile waits for. */
const FIRST_TILE_BYTES = 210_000;
/** The same for the script inside the document. */
const INLINE_BYTES = 8_000;

export default defineConfig({
  // A proxy may serve the UI under a path that is unknown at build time.
  base: "./",
  plugins: [
    inlineScript(INLINE_BYTES),
    firstPageChunks(),
    checkFirstLoad({ firstChunks: ["page"], nextChunks: ["notices"], maxBytes: FIRST_TILE_BYTES }),
    serviceWorker(),
  ],
  server: {
    proxy: {
      // The peer refuses event streams from a page of another origin.
      "/api": { target: peerUrl, changeOrigin: true, ws: true, rewriteWsOrigin: true },
      "/root": { target: peerUrl, changeOrigin: true },
    },
  },
  build: {
    outDir: "dist",
    // Otherwise every build on a slow machine warns that its plugins are slow.
    rolldownOptions: { checks: { bundlerTimings: false } },
    emptyOutDir: true,
    // The Debian package lists these licences.
    license: { fileName: ".vite/licences.json" },
    // The peer serves the page under `default-src 'self'`: an asset inlined as a data: URL would be blocked.
    assetsInlineLimit: 0,
    // Every browser that has <dialog> and CSS nesting preloads modules by itself.
    modulePreload: { polyfill: false },
    target: BROWSERS,
  },
});
