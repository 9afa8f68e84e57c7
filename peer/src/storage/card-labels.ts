import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type Labels, parseJson, typedLabelsSchema } from "@pi-controller/schema";

/** In the data directory: the labels from the card's settings file, as JSON. */
export const LABELS_FILE = "labels.json";

/** @returns none if the file is missing or damaged, because the node has to join even so */
export async function readCardLabels(dataDirectory: string): Promise<Labels> {
  const text = await readFile(join(dataDirectory, LABELS_FILE), "utf8").catch(() => "");
  return typedLabelsSchema.safeParse(parseJson(text)).data ?? {};
}
