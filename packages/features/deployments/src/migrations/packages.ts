import type { Formerly } from "@pi-controller/feature/resources";
import { withUnsignedDeletions } from "@pi-controller/feature/resources/migrations";
import { signedTexts } from "./signed-texts.ts";

const source = signedTexts("packages", ({ name, version, ...definition }) => ({
  name: `${String(name)}/${String(version)}`,
  key: `${String(name)}@${String(version)}`,
  content: { id: name, version, definition },
}));

export const formerPackages: Formerly = {
  sources: withUnsignedDeletions(source, (key) => key.replace("@", "/")),
};
