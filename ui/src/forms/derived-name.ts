import { slugOf } from "@pi-controller/schema";

const MAX_NAME_LENGTH = 63;

/** A name that is not taken, such as `garden-pump` for "Garden pump". A second "Lamp" gets its room or a number. */
export function derivedName(
  kind: string,
  {
    displayName = "",
    room = "",
  }: { readonly displayName?: string | undefined; readonly room?: string | undefined },
  taken: readonly string[],
): string {
  if (displayName.trim() === "") return "";
  // Names in other scripts leave nothing to derive from.
  const base = slugOf(displayName) || kind;
  const shorten = (text: string, suffix = ""): string =>
    slugOf(slugOf(text).slice(0, MAX_NAME_LENGTH - suffix.length)) + suffix;
  let name = [shorten(base), shorten(`${room} ${base}`)].find((each) => !taken.includes(each));
  for (let number = 2; name === undefined || taken.includes(name); number++)
    name = shorten(base, `-${number}`);
  return name;
}
