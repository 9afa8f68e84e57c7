import { MeshError } from "@pi-controller/schema";

/** A record of the mesh document holds 64 Ki characters, including the signature. */
const MAX_DEFINITION_LENGTH = 56 * 1024;
/** Half of the mesh document, so that the roster and the other features always have room. */
export const MAX_TOTAL_LENGTH = 4 * 1024 * 1024;

/** A record holds the JSON text as a string, which escapes it once more. */
function storedLength(value: object): number {
  return JSON.stringify(JSON.stringify(value)).length;
}

/**
 * Checks that new packages or revisions can be stored.
 *
 * @param added by the name to use in an error
 * @throws MeshError INVALID_ARGUMENT if one is too large; RESOURCE_EXHAUSTED if the registry is full
 */
export function requireRoom(
  { deployments, packageStore }: Readonly<Record<"deployments" | "packageStore", { length(): number }>>,
  added: ReadonlyMap<string, object>,
): void {
  if (added.size === 0) return;
  let total = deployments.length() + packageStore.length();
  for (const [name, value] of added) {
    const length = storedLength(value);
    if (length > MAX_DEFINITION_LENGTH) {
      const problem = `it has ${length} characters, and the limit is ${MAX_DEFINITION_LENGTH}`;
      throw new MeshError("INVALID_ARGUMENT", `${name} is too large to store: ${problem}`);
    }
    total += length;
  }
  if (total > MAX_TOTAL_LENGTH)
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `The registry is full: its limit is ${MAX_TOTAL_LENGTH / 1024 ** 2} MiB. Delete packages or apps that you no longer need`,
    );
}
