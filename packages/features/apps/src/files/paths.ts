/**
 * Resolves a relative path as Compose does, without following links.
 *
 * @param folder relative to the app's folder, which is the empty string
 * @returns a path relative to the app's folder; it starts with `..` if it leaves it
 */
export function resolvePath(folder: string, path: string): string {
  const parts: string[] = [];
  for (const part of `${folder}/${path}`.split("/")) {
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.join("/");
}

export function folderOf(path: string): string {
  return resolvePath(path, "..");
}

/** Whether a path is the folder or lies below it. Both are normalized, and both absolute or both relative. */
export function isWithin(path: string, folder: string): boolean {
  return folder === "" || folder === "/" || path === folder || path.startsWith(`${folder}/`);
}
