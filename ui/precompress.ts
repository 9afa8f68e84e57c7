import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import type { Plugin } from "vite";

const COMPRESSIBLE = /\.(?:css|html|js|svg)$/;

/**
 * Writes a `.br` and a `.gz` beside each built file. The peer serves those to browsers that accept them, so that
 * a Pi Zero does not have to compress the same file for every request.
 */
export function precompress(): Plugin {
  return {
    name: "precompress",
    apply: "build",
    // Runs last, because `index.html` is generated in this hook too.
    generateBundle: {
      order: "post",
      handler(_options, bundle) {
        for (const [fileName, output] of Object.entries(bundle)) {
          if (!COMPRESSIBLE.test(fileName)) continue;
          const source = Buffer.from(output.type === "chunk" ? output.code : output.source);
          const best = { params: { [constants.BROTLI_PARAM_SIZE_HINT]: source.length } };
          this.emitFile({
            type: "asset",
            fileName: `${fileName}.br`,
            source: brotliCompressSync(source, best),
          });
          this.emitFile({
            type: "asset",
            fileName: `${fileName}.gz`,
            source: gzipSync(source, { level: 9 }),
          });
        }
      },
    },
  };
}
