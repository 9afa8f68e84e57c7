// Container image references, and the port through which features ask about uploaded images. Safe to import in a browser.

/** The architectures that cluster nodes have, as OCI and Kubernetes name them. */
export const imageArchitectures = ["amd64", "arm64"] as const;
export type ImageArchitecture = (typeof imageArchitectures)[number];

/** @param architecture a board's, as Node.js names it, such as `x64` */
export function imageArchitectureOf(architecture: string): ImageArchitecture | undefined {
  return imageArchitectures.find((known) => known === (architecture === "x64" ? "amd64" : architecture));
}

/** An image that a user has uploaded to the mesh. */
export interface UploadedImage {
  /** `REPOSITORY@DIGEST`. Pods should use it: it keeps naming this content after the tag is uploaded again. */
  readonly pinnedReference: string;
  /** `sha256:HEX`, the same for all architectures. */
  readonly digest: string;
  readonly architectures: readonly ImageArchitecture[];
}

/** Port: the images that nodes get from each other rather than from a registry. */
export interface UploadedImages {
  /**
   * @param reference as a user wrote it, such as `echo`, `ghcr.io/acme/echo:1.0` or `echo@sha256:HEX`
   * @returns undefined if it is malformed or was not uploaded, so that nodes would have to pull it
   */
  find(reference: string): Promise<UploadedImage | undefined>;
}

/** A normalized reference. It has a tag or a digest, never both. */
export interface ImageReference {
  /** With its registry, such as `docker.io/library/nginx`. */
  readonly repository: string;
  readonly digest: string | undefined;
  /** `REPOSITORY:TAG` or `REPOSITORY@DIGEST`: the name under which containerd looks the image up. */
  readonly name: string;
}

const MAX_REPOSITORY_LENGTH = 255;
const MAX_REFERENCE_LENGTH = 512;
const REFERENCE = /^(?<path>[^@]+?)(?::(?<tag>\w[\w.-]{0,127}))?(?:@(?<digest>sha256:[0-9a-f]{64}))?$/;
const HOST_LABEL = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
const REGISTRY = new RegExp(`^(?:${HOST_LABEL}(?:\\.${HOST_LABEL})*|\\[[0-9a-fA-F:]+\\])(?::[0-9]+)?$`);
const PATH_COMPONENT = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/;
const IMAGE_ID = /^(?:sha256:)?[0-9a-f]{64}$/;

/**
 * Normalizes a reference as containerd does: `nginx` becomes `docker.io/library/nginx:latest`, and a digest overrides a tag.
 *
 * @returns undefined if it is malformed
 */
export function parseImageReference(text: string): ImageReference | undefined {
  if (text.length > MAX_REFERENCE_LENGTH || IMAGE_ID.test(text)) return undefined;
  const { path, tag = "latest", digest } = REFERENCE.exec(text)?.groups ?? {};
  if (path === undefined) return undefined;
  const components = path.split("/");
  const hasRegistry = components.length > 1 && /[.:A-Z]|^localhost$/.test(components[0] ?? "");
  const written = hasRegistry ? (components.shift() ?? "") : "docker.io";
  if (!REGISTRY.test(written) || !components.every((part) => PATH_COMPONENT.test(part))) return undefined;
  const registry = written === "index.docker.io" ? "docker.io" : written;
  if (registry === "docker.io" && components.length === 1) components.unshift("library");
  const repository = [registry, ...components].join("/");
  if (repository.length > MAX_REPOSITORY_LENGTH) return undefined;
  return {
    repository,
    digest,
    name: digest === undefined ? `${repository}:${tag}` : `${repository}@${digest}`,
  };
}
