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

const FILE_NAME =
  /(?:\.(?:conf|cfg|cnf|ini|json|ya?ml|toml|xml|env|properties|txt|sh|py|js|php|sql|html|pem|crt|key)|(?:^|\/)(?:Caddy|Core)file)$/i;

/**
 * Whether a mounted path is meant to be a file. Docker creates a folder in place of a missing source, which breaks a program
 * that expects a file.
 */
export function looksLikeFile(path: string): boolean {
  return FILE_NAME.test(path);
}
