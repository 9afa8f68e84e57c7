// The owner's choices for an app's mounts. They are a file of the bundle, so they are signed, and follow moves and backups.
import * as z from "zod";
import { type Bundle, bundleSchema, CHOICES_FILE, inPathOrder, withoutChoices } from "../bundle.ts";
import { type AppFile, type AppRequest, MOUNT_USES, type MountUse } from "../contract/index.ts";
import { appFile, textOf } from "../files/content.ts";

/** By the mount's source. */
export type MountChoices = Readonly<Record<string, MountUse[]>>;

/** A later release may know more uses. */
const storedSchema = z.record(z.string(), z.array(z.string()).transform(knownUses));

function knownUses(uses: readonly string[]): MountUse[] {
  return MOUNT_USES.filter((use) => uses.includes(use));
}

/** A stored bundle may have a user's file under this name, so an invalid one counts as empty. */
export function parseChoices(text = "{}"): MountChoices {
  try {
    return storedSchema.parse(JSON.parse(text));
  } catch {
    return {};
  }
}

export function choicesIn(files: readonly AppFile[]): MountChoices {
  const file = files.find(({ path }) => path === CHOICES_FILE);
  return parseChoices(file && textOf(file));
}

/** The file with the current choices and the requested changes; none if all mounts have their defaults. */
export function choicesFileFor(current: readonly AppFile[], changes: AppRequest["mounts"]): AppFile[] {
  const entries = Object.entries({ ...choicesIn(current), ...changes }).flatMap(([source, uses]) =>
    uses === null ? [] : [[source, knownUses(uses)] as const],
  );
  return entries.length === 0 ? [] : [appFile(CHOICES_FILE, JSON.stringify(Object.fromEntries(entries)))];
}

/** An earlier bundle with the choices of the current one, unless it has no room for their file. */
export function withChoicesOf(current: Bundle, earlier: Bundle): Bundle {
  const choices = current.files.filter(({ path }) => path === CHOICES_FILE);
  const bundle = { ...earlier, files: inPathOrder([...withoutChoices(earlier.files), ...choices]) };
  return bundleSchema.safeParse(bundle).success ? bundle : earlier;
}
