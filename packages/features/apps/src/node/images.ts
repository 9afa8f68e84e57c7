// Where an app's images come from. An upload wins over Docker's own images, and those over a registry.
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Pins } from "../bundle.ts";
import { imageUsersOf } from "../plan/compose-config.ts";
import type { ComposeConfig, ImageFacts, Images } from "../plan/index.ts";
import type { LocalImage } from "../root/index.ts";
import type { TaskOptions } from "../root/task-client.ts";
import type { NodeComponents } from "./components.ts";
import { type Deployment, type InstalledImage, pinsOf } from "./local-apps.ts";

type Components = Pick<NodeComponents, "apps" | "ports" | "root" | "tasks">;

export interface ImageChoice {
  /** The images to stay with, if this node still has them. */
  readonly known: readonly InstalledImage[];
  /** The images to fetch otherwise. */
  readonly pins: Pins;
  /** Whether to pull a tag although Docker has an image with it. */
  readonly takesNewest: boolean;
  /** Whether to take a tag's image if the registry has deleted the pinned one, which is better than no restore. */
  readonly replacesDeleted?: boolean;
}

/** Describes images for a plan. Only those that the node would have to pull are looked up. */
export async function describeImages(
  { apps, ports, tasks }: Components,
  app: string,
  references: readonly string[],
  local: readonly LocalImage[],
): Promise<Images> {
  const { current, fenced } = apps.get(app);
  const inUse = fenced === undefined ? Object.values(current?.images ?? {}) : [];
  const facts = new Map<string, ImageFacts>();
  for (const reference of references) {
    const upload = await ports.images.find(reference);
    const image = local.find((each) => each.reference === reference);
    if (upload !== undefined) facts.set(reference, { ...upload, state: "available" });
    else if (image !== undefined)
      facts.set(reference, { ...image, state: "present", platforms: [image.platform] });
    else if (inUse.some((each) => each.reference === reference))
      facts.set(reference, { state: "present", platforms: [] });
  }
  const images = references.filter((reference) => !facts.has(reference));
  if (images.length > 0)
    for (const remote of await tasks.run({ kind: "look-up", images })) facts.set(remote.reference, remote);
  return facts;
}

/** The names and ids to look for in Docker before `fetchImages`. */
export function imagesToFind(
  apps: Components["apps"],
  config: ComposeConfig,
  { known }: ImageChoice,
): string[] {
  const references = imageUsersOf(config).flatMap(({ image }) => image ?? []);
  const loaded = loadedUploads(apps).filter(({ reference }) => references.includes(reference));
  return [...new Set([...references, ...[...known, ...loaded].map(({ id }) => id)])];
}

/** The uploads that this node has loaded for any app. Loading one again would take minutes on a card. */
function loadedUploads(apps: Components["apps"]): InstalledImage[] {
  return apps
    .all()
    .flatMap(([, { current, previous }]) =>
      [current, previous].flatMap((each) => Object.values(each?.images ?? {})),
    )
    .filter(({ upload }) => upload !== null);
}

/** Brings a revision's images to this node. @returns them by service. @throws MeshError, which may contain secrets */
export async function fetchImages(
  components: Components,
  config: ComposeConfig,
  local: readonly LocalImage[],
  choice: ImageChoice,
  options: TaskOptions & { readonly signal: AbortSignal },
): Promise<Record<string, InstalledImage>> {
  const images: Record<string, InstalledImage> = {};
  for (const { image: reference, name, platform } of imageUsersOf(config)) {
    if (reference === undefined) throw new MeshError("FAILED_PRECONDITION", `Service ${name} has no image`);
    images[name] =
      Object.values(images).find((each) => each.reference === reference) ??
      (await fetchImage(components, { reference, platform, local }, choice, options));
  }
  return images;
}

/** Runs work that needs a deployment's images. If somebody has removed one, it fetches the same image and tries again. */
export async function withImages<Result>(
  components: Components & Pick<NodeComponents, "resolver">,
  deployment: Deployment | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  const { apps, resolver, root, tasks } = components;
  try {
    return await work();
  } catch (error) {
    if (deployment === undefined || !/no such image|does not have the image/i.test(errorMessage(error)))
      throw error;
    const app = deployment.record.name;
    const { config } = await resolver.resolve({ ...deployment.bundle, app });
    if (config === undefined) throw error;
    const choice = { known: Object.values(deployment.images), pins: pinsOf(deployment), takesNewest: false };
    const { images } = await root.inspectAppNode({ paths: [], images: imagesToFind(apps, config, choice) });
    const missing = choice.known.filter(({ id }) => !images.some((image) => image.id === id));
    // A registry may have a stranger's image under the name of one that was built here.
    let lost = missing.find(({ pin, upload }) => pin === null && upload === null);
    if (lost === undefined) {
      const fetched = Object.values(
        await fetchImages(components, config, images, choice, { signal: tasks.signal }),
      );
      lost = missing.find(({ id }) => !fetched.some((image) => image.id === id));
    }
    if (lost === undefined) return work();
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The image ${lost.reference} was removed, and that version cannot be fetched again. Build or upload it, and run: pictl apps up --name ${app}`,
    );
  }
}

interface WantedImage {
  readonly reference: string;
  readonly platform: string | undefined;
  readonly local: readonly LocalImage[];
}

async function fetchImage(
  components: Components,
  { local, platform, reference }: WantedImage,
  { known, pins, replacesDeleted, takesNewest }: ImageChoice,
  options: TaskOptions & { readonly signal: AbortSignal },
): Promise<InstalledImage> {
  const { apps, ports, root, tasks } = components;
  const kept = known.find((each) => each.reference === reference && local.some(({ id }) => id === each.id));
  if (kept !== undefined && !takesNewest) return kept;
  const pin = takesNewest ? undefined : pins[reference];
  // Only the digest comes from another node, so that node cannot choose the repository.
  const name =
    pin === undefined ? reference : `${reference.replace(/@.*/, "").replace(/:[^/]*$/, "")}@${pin}`;
  // An upload that was replaced is kept for a while.
  const upload = (await ports.images.find(name)) ?? (await ports.images.find(reference));
  if (upload !== undefined) {
    const loaded = loadedUploads(apps).find(
      (each) => each.upload === upload.digest && local.some(({ id }) => id === each.id),
    );
    if (loaded !== undefined) return { ...loaded, reference };
    options.onProgress?.(`Loading ${reference}`);
    const { id } = await root.loadAppImage({
      archive: await ports.images.fetch(upload.digest, options.signal),
    });
    return { reference, id, pin: null, upload: upload.digest };
  }
  const own = local.find((each) => each.reference === reference);
  const isOwnRight = pin === undefined ? !takesNewest || own?.pinned === null : digestOf(own) === pin;
  if (own !== undefined && isOwnRight) return { reference, id: own.id, pin: digestOf(own), upload: null };
  if (takesNewest && own !== undefined && usesDigestAsId(own)) {
    const [remote] = await tasks.run({ kind: "look-up", images: [reference] }, options);
    if (remote?.state === "missing") return { reference, id: own.id, pin: own.id, upload: null };
  }
  // Its upload was deleted, and no registry has ever had it.
  if (kept?.pin === null) return kept;
  const platforms = platform === undefined ? {} : { [name]: platform };
  try {
    const [pulled] = await tasks.run({ kind: "pull", images: [name], platforms }, options);
    if (pulled === undefined) throw new MeshError("INTERNAL", `Docker did not pull ${reference}`);
    return { reference, id: pulled.id, pin: pin ?? digestOf(pulled), upload: null };
  } catch (error) {
    if (replacesDeleted !== true || pin === undefined || options.signal.aborted) throw error;
    // A download that has merely failed must not put another version onto the data.
    const [remote] = await tasks.run({ kind: "look-up", images: [name] }, options);
    if (remote?.state !== "missing") throw error;
    options.onProgress?.(`The registry has deleted this version of ${reference}. Taking another`);
    return fetchImage(components, { local, platform, reference }, { known, pins: {}, takesNewest }, options);
  }
}

/** True with containerd's image store. There an image that was built on the node has a digest too, and only its registry can tell. */
export function usesDigestAsId(image: LocalImage): boolean {
  return digestOf(image) === image.id;
}

function digestOf(image: Pick<LocalImage, "pinned"> | undefined): string | null {
  return image?.pinned?.replace(/.*@/, "") ?? null;
}
