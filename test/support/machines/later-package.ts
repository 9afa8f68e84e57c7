import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface LaterPackageOptions {
  /** Appended to the version. */
  readonly suffix?: string;
  /** Changes the unpacked files, which are in this directory. */
  readonly change?: (directory: string) => void;
  /** Compresses the package, which takes a few seconds but makes it quick to send. */
  readonly isPacked?: boolean;
}

/** Makes the same Debian package again with a higher version, at `to`. */
export function packLater(
  file: string,
  to: string,
  { suffix = "+later", change = () => {}, isPacked = false }: LaterPackageOptions = {},
): void {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-later-"));
  try {
    execFileSync("dpkg-deb", ["--raw-extract", file, directory]);
    const control = join(directory, "DEBIAN", "control");
    writeFileSync(control, readFileSync(control, "utf8").replace(/^Version: .*/m, `$&${suffix}`));
    change(directory);
    const packing = isPacked ? ["-Zzstd", "-z1"] : ["-Znone"];
    execFileSync("dpkg-deb", ["--root-owner-group", ...packing, "--build", directory, to], { stdio: "pipe" });
  } finally {
    rmSync(directory, { recursive: true });
  }
}
