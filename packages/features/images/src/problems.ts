import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { ImagesComponents } from "./ports.ts";
import { idOf, statusCollection } from "./records.ts";

/** The uploaded images that this node has failed to fetch or import, as one problem, since they mostly share a cause. */
export function imageProblems({
  catalog,
  documents,
  nodes,
}: Pick<ImagesComponents, "catalog" | "documents" | "nodes">): Problem[] {
  const images = new Map(catalog.uploads().map((upload) => [idOf(upload), upload]));
  const statuses = documents.own.collection(statusCollection).all();
  const failures = statuses.flatMap(({ id, reason, sequence, state }) => {
    const image = images.get(id);
    if (state !== "failed" || image?.sequence !== sequence) return [];
    return [asSentence(`${image.name}: ${reason ?? "unknown reason"}`)];
  });
  const [first] = failures;
  if (first === undefined) return [];
  return [
    {
      key: "images failed",
      severity: "warning",
      title: `Container images are missing on ${nodes.nameOf(nodes.self)}`,
      text: failures.length === 1 ? first : `${failures.length} have failed, such as ${first}`,
      remedy: "The node keeps trying. If no other node has an image any more, upload it again.",
      page: "images",
      right: { verb: "list", resource: "images" },
      causes: ["storage", "disk"],
    },
  ];
}
