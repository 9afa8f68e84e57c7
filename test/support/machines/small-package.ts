import { copyFileSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { ownArchitecture } from "../../../scripts/package/architecture.ts";
import { makePackages } from "../../../scripts/package.ts";
import type { Cleanup } from "../peer-process.ts";
import { packLater } from "./later-package.ts";

const NODE = "/opt/node";

export interface SmallPackage {
  readonly packageFile: string;
  /** Adds Node to a root file system, as machines that install this package need it. */
  readonly withNode: (system: string) => string;
}

/** The package with a link in place of Node, which is most of its size. For tests that pack, send or install it many times. */
export async function smallPackage(cleanup: Cleanup): Promise<SmallPackage> {
  const [file = ""] = await makePackages([ownArchitecture()]);
  const directory = cleanup.temporaryDirectory();
  const [packageFile, layer] = [join(directory, "small.deb"), join(directory, "layer")];
  const change = (unpacked: string) => {
    const program = join(unpacked, "usr/lib/pi-controller/node");
    mkdirSync(join(layer, dirname(NODE)), { recursive: true });
    copyFileSync(program, join(layer, NODE));
    rmSync(program);
    symlinkSync(NODE, program);
  };
  packLater(file, packageFile, { suffix: "", isPacked: true, change });
  return { packageFile, withNode: (system) => `${layer}:${system}` };
}
