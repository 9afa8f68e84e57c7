import { dirname } from "node:path";
import { runProgram } from "../programs.ts";

export interface PackageFields {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  /** All fields, as the control file has them. */
  readonly control: string;
}

/** Reads the control file of the Debian package at an absolute path. @throws Error if it is not a package */
export async function readPackageFields(path: string): Promise<PackageFields> {
  const options = { directory: dirname(path), debianPackage: "dpkg" };
  const { code, stdout, stderr } = await runProgram(["dpkg-deb", "--field", path], options);
  if (code !== 0) throw new Error(`${path} is not a Debian package: ${stderr.trim()}`);
  const control = stdout.toString().trimEnd();
  const field = (name: string): string => new RegExp(`^${name}: (.*)$`, "m").exec(control)?.[1] ?? "";
  return { name: field("Package"), version: field("Version"), architecture: field("Architecture"), control };
}
