import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, it } from "vitest";
import { withCleanup } from "../test/support/peer-process.ts";
import { checkInitializers } from "./check-bundle.ts";

it("refuses a bundle that has lost the call of a module's initializer", () =>
  withCleanup(async (cleanup) => {
    const directory = cleanup.temporaryDirectory();
    const outfile = join(directory, "bundle.mjs");
    writeFileSync(join(directory, "codes.js"), "export const pattern = /a/;");
    const stdin = { contents: 'console.log(await import("./codes.js"));', resolveDir: directory };
    await build({ stdin, outfile, bundle: true, format: "esm", minifySyntax: true, minifyWhitespace: true });
    expect(() => checkInitializers(outfile)).not.toThrow();

    writeFileSync(outfile, readFileSync(outfile, "utf8").replace("init_codes()", "0"));
    expect(() => checkInitializers(outfile)).toThrow(/never initializes .*codes\.js/);
  }));
