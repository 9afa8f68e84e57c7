import { watch } from "node:fs";

/**
 * Reports changes of dpkg's database, such as a package being put on hold.
 *
 * @returns a function that stops watching
 * @throws the file system's error if the directory cannot be watched
 */
export function watchDpkg(onChange: () => void, directory = "/var/lib/dpkg"): () => void {
  // dpkg replaces the file, which would end a watch on the file itself.
  const watcher = watch(directory, { persistent: false }, (_event, name) => {
    if (name === "status") onChange();
  });
  // Node closes a watcher that fails. Holds are checked again before anything is installed.
  watcher.on("error", () => undefined);
  return () => watcher.close();
}
