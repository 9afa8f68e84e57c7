import * as z from "zod";

/** See deb-version(7). */
export const packageVersionSchema = z
  .string()
  .regex(/^[0-9][A-Za-z0-9.+~:-]{0,63}$/, "must be a Debian package version, such as 0.4.0");

/** Debian's names for the architectures. */
export const packageArchitectures = ["arm64", "amd64"] as const;
export const packageArchitectureSchema = z.enum(packageArchitectures);
export type PackageArchitecture = z.infer<typeof packageArchitectureSchema>;
