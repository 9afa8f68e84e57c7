export const MAX_NAME_LENGTH = 63;
const withoutAccents = (text: string) => text.normalize("NFKD").replace(/\p{M}/gu, "");

/**
 * Converts text such as a host name or address to a valid node name: it lowers the case, strips accents, and replaces
 * other characters with hyphens.
 *
 * @returns `node` if nothing is left
 */
export function toNodeName(text: string): string {
  const name = withoutAccents(text)
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .slice(0, MAX_NAME_LENGTH)
    .replace(/^-+|-+$/g, "");
  return name === "" ? "node" : name;
}

/** Converts text to a valid Kubernetes label value, which may be empty. */
export function toLabelValue(text: string): string {
  return withoutAccents(text)
    .replace(/[^A-Za-z0-9._-]+/g, "-")
    .replace(/^[^A-Za-z0-9]+/, "")
    .slice(0, MAX_NAME_LENGTH)
    .replace(/[^A-Za-z0-9]+$/, "");
}

/** Turns "My phone" into "my-phone". Empty for a text without a Latin letter or a digit. */
export function slugOf(text: string): string {
  return /[a-z0-9]/i.test(text.normalize("NFKD")) ? toNodeName(text) : "";
}

/** The name that goes with a mesh's display name. */
export function toMeshName(displayName: string): string {
  return slugOf(displayName) || "mesh";
}

/**
 * Adds a suggestion to the message of a name that was refused for its characters.
 *
 * @returns the message unchanged if it is about something else, or if no name can be made of the text
 */
export function withNameSuggestion(message: string, typed: string): string {
  const slug = message.includes("lower-case letters") && !message.includes(". Try ") ? slugOf(typed) : "";
  return slug === "" || slug === typed ? message : `${message.replace(/\.$/, "")}. Try ${slug}.`;
}
