import type { Formerly } from "@pi-controller/feature/resources";
import * as z from "zod";
import { signedTexts } from "./signed-texts.ts";

const source = signedTexts("packages", ({ name, version, ...definition }) => ({
  name: `${String(name)}/${String(version)}`,
  key: `${String(name)}@${String(version)}`,
  content: { id: name, version, definition },
}));

export const formerPackages: Formerly = {
  sources: [source],
  endedWithRecord: true,
  backup(saved) {
    const packages = z.array(z.looseObject({})).safeParse(saved).data;
    return {
      resources: packages?.map(({ name: id, version, ...definition }) => ({ id, version, definition })),
    };
  },
};
