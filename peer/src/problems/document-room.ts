import type { Crowding } from "@pi-controller/document";
import type { Problem } from "@pi-controller/feature/problems";

/** For the collections whose names do not tell users what they hold. */
const CONTENTS: Readonly<Record<string, string>> = {
  "resources/jobs": "schedules and services",
  "standing-jobs": "schedules and services",
  trust: "members, users and tokens",
};

export function crowdingProblem({ bytes, largest, maxBytes }: Crowding): Problem {
  const isFull = bytes > maxBytes;
  const share = (part: number) => `${Math.round((100 * part) / maxBytes)} %`;
  const parts = largest.map(({ bytes: size, collection }) => {
    const name = Object.hasOwn(CONTENTS, collection) ? CONTENTS[collection] : collection.split("/").at(-1);
    return `${name} (${share(size)})`;
  });
  return {
    key: "mesh-document",
    severity: isFull ? "critical" : "warning",
    title: `The mesh's shared document is ${isFull ? "full" : "nearly full"}`,
    text: `${share(bytes)} of its room is in use, most of it by ${parts.join(", ")}.`,
    remedy: "Delete or shorten what you no longer need. While it is full, nothing new can be added.",
    page: "mesh",
    manual: "guides/disks#a-full-mesh-document",
    right: { verb: "list", resource: "nodes" },
    isMeshWide: true,
    alert: { topic: "disks" },
  };
}
