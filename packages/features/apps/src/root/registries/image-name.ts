export const DOCKER_HUB = "docker.io";

/** The parts of an image's name, with Docker's defaults filled in. */
export interface ImageName {
  /** A host, perhaps with a port. */
  readonly registry: string;
  /** Its path in the registry, such as `library/nginx`. */
  readonly repository: string;
  readonly tag: string;
  readonly digest: string | undefined;
}

export function parseImageName(reference: string): ImageName {
  const [tagged = "", digest] = reference.split("@");
  const [name = "", tag = "latest"] = tagged.split(/:(?=[^/]*$)/);
  const [first = "", ...rest] = name.split("/");
  const hasRegistry = rest.length > 0 && /[.:A-Z]|^localhost$/.test(first);
  const registry = hasRegistry && first !== "index.docker.io" ? first : DOCKER_HUB;
  const path = hasRegistry ? rest.join("/") : name;
  const repository = registry === DOCKER_HUB && !path.includes("/") ? `library/${path}` : path;
  return { registry, repository, tag, digest };
}

/** A digest overrides the tag. With containerd's image store, Docker lists `NAME@DIGEST` among the tags after pulling `NAME:TAG@DIGEST`. */
export function isSameName(one: string, other: string): boolean {
  const normal = (reference: string): string => {
    const { digest, registry, repository, tag } = parseImageName(reference);
    return `${registry}/${repository}:${digest ?? tag}`;
  };
  return normal(one) === normal(other);
}

/**
 * Chooses the name that pins an image on every node. An image has several if it came from several repositories, or if its
 * index was published again because another platform changed.
 *
 * @param repoDigests the image's `REPOSITORY@DIGEST` names
 * @param pulledDigest what the registry has just answered, if anything
 */
export function pinnedName(
  reference: string,
  repoDigests: readonly string[],
  pulledDigest?: string,
): string | null {
  const { digest = pulledDigest, registry, repository } = parseImageName(reference);
  const own = repoDigests.filter((candidate) => {
    const name = parseImageName(candidate);
    return name.registry === registry && name.repository === repository;
  });
  return own.find((candidate) => parseImageName(candidate).digest === digest) ?? own[0] ?? null;
}
