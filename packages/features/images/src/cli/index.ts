import {
  type BackgroundWork,
  type Column,
  command,
  type FeatureCli,
  workFailed,
} from "@pi-controller/cli-kit";
import {
  deleteImage,
  type Image,
  type ImageList,
  listImages,
  uploadImages,
  uploads,
} from "../contract/index.ts";

const columns: readonly Column<Image>[] = [
  { title: "Name", of: ({ current, name }) => (current ? name : `${name} (replaced)`) },
  { title: "ID", of: ({ digest }) => digest.slice("sha256:".length).slice(0, 12) },
  { title: "Architectures", of: ({ architectures }) => architectures.join(", ") },
  { title: "Size", of: ({ bytes }) => `${Math.ceil(bytes / 1_000_000)} MB` },
  { title: "Nodes", of: nodesText },
  { title: "Digest", isWide: true, of: ({ digest }) => digest },
  { title: "Uploaded by", isWide: true, of: ({ uploadedBy }) => uploadedBy },
];

/** @returns text such as `ready: pi-a, pi-b; pending: pi-c` */
function nodesText({ nodes }: Image): string {
  return [...Map.groupBy(nodes, ({ state }) => state)]
    .map(([state, group]) => `${state}: ${group.map(({ name }) => name).join(", ")}`)
    .join("; ");
}

function failures({ items }: ImageList): readonly string[] {
  return items.flatMap((image) =>
    image.nodes
      .filter(({ state }) => state === "failed")
      .map(({ name, reason }) => `${image.name} on ${name}: ${reason}`),
  );
}

const distribution: BackgroundWork<ImageList> = {
  what: "the nodes to fetch the images",
  async poll(client, uploaded) {
    const items = (await client.call(listImages, {})).items.filter((image) =>
      uploaded.items.some(({ digest, name }) => name === image.name && digest === image.digest),
    );
    if (items.length === 0) throw workFailed("The images were deleted before the nodes had fetched them");
    const isPending = items.some(({ nodes }) => nodes.some(({ state }) => state === "pending"));
    return isPending ? undefined : { output: { items } };
  },
};

const oneUpload = {
  positional: ["name", "digest"],
  example: `docker.io/library/my-app:1.0 sha256:${"0123abcd".repeat(8)}`,
} as const;

export const cli: FeatureCli = {
  nouns: { images: "apps images" },
  commands: [
    command([listImages, uploadImages], { rows: ({ items }) => items, columns }),
    command(listImages, { note: (list) => failures(list).join("\n") || null }),
    command(uploadImages, { example: "my-app.tar", waitFor: distribution, problems: failures }),
    command(deleteImage, { example: "my-app:1.0" }),
    command(uploads.procedures.history, oneUpload),
    command(uploads.procedures.undo, oneUpload),
  ],
};
