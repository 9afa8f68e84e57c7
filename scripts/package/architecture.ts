/** Supported architectures: Debian's name, mapped to Node's. */
export const architectures = { arm64: "arm64", amd64: "x64" } as const;
export type Architecture = keyof typeof architectures;
/** `e_machine` of ELF's header, at its byte 18. */
export const elfMachines: Readonly<Record<Architecture, number>> = { arm64: 183, amd64: 62 };

/** This machine's architecture. @throws Error if it is unsupported */
export function ownArchitecture(): Architecture {
  const own = Object.entries(architectures).find(([, processor]) => processor === process.arch);
  if (own === undefined) throw new Error(`There is no package for ${process.arch}`);
  return own[0] as Architecture;
}

/** The architectures that the user named, or all. @throws Error that lists the valid ones */
export function wantedArchitectures(names: readonly string[] | undefined): readonly Architecture[] {
  const wanted = [...new Set(names ?? Object.keys(architectures))];
  const unknown = wanted.find((name) => !isArchitecture(name));
  if (unknown !== undefined) throw new Error(`--arch: expected arm64 or amd64, not ${unknown}`);
  return wanted.filter(isArchitecture);
}

export function isArchitecture(text: string): text is Architecture {
  return Object.hasOwn(architectures, text);
}
