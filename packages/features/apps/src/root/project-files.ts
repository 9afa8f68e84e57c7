// Copies a revision's files into the project's folder, which also holds the app's data.
import { dirname } from "node:path";
import { listFolder, type RootAccess, runChecked, unfinished } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { placesOf, revisionFolder, stagingFolder } from "./places.ts";

/** Moves a staged revision to the disk, atomically. */
export async function storeRevision(access: RootAccess, app: string, digest: string): Promise<void> {
  const folder = revisionFolder(app, digest);
  if (!(await access.exists(folder))) {
    await access.remove(unfinished(folder));
    await runChecked(access, "mkdir", ["--parents", placesOf(app).revisions]);
    await runChecked(access, "cp", ["--archive", stagingFolder(app, digest), unfinished(folder)]);
    await runChecked(access, "find", [unfinished(folder), "-exec", "sync", "{}", "+"]);
    await runChecked(access, "mv", [unfinished(folder), folder]);
  }
  await access.remove(stagingFolder(app, digest));
}

/**
 * Writes the files that are missing, or that the user has changed since the last revision. Others stay, because apps edit
 * their own configuration. Nothing is deleted. The app must be stopped, or a container could plant a link after the check for one.
 *
 * @param lastDigest undefined if no revision was installed before; then no file is overwritten
 * @throws MeshError FAILED_PRECONDITION if a link or a folder with content is in the way
 */
export async function updateProject(
  access: RootAccess,
  app: string,
  digest: string,
  lastDigest: string | undefined,
): Promise<void> {
  const { project } = placesOf(app);
  const folder = revisionFolder(app, digest);
  await runChecked(access, "mkdir", ["--parents", project]);
  const realProject = (await runChecked(access, "realpath", [project])).trim();
  const succeeds = async (program: string, ...args: string[]): Promise<boolean> =>
    (await access.run(program, args)).exitCode === 0;
  const modeAt = (path: string): Promise<string> => runChecked(access, "stat", ["--format=%a", path]);
  const paths = await runChecked(access, "find", [folder, "-type", "f", "-printf", "%P\\n"]);
  for (const path of paths.match(/.+/g) ?? []) {
    const [source, target] = [`${folder}/${path}`, `${realProject}/${path}`];
    const exists = await succeeds("test", "-f", target);
    const last = lastDigest === undefined ? source : `${revisionFolder(app, lastDigest)}/${path}`;
    const isSame = exists && (await succeeds("cmp", "--silent", source, last));
    if (isSame && (await modeAt(source)) === (await modeAt(last))) continue;
    // A container may have planted a link to a file of the node.
    if ((await runChecked(access, "realpath", ["--canonicalize-missing", target])) !== `${target}\n`) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Cannot write ${path}: a symbolic link is in the way in ${project}`,
      );
    }
    const keepsMode = exists && (await isAdopted(access, project));
    if (isSame) {
      if (!keepsMode) await runChecked(access, "chmod", [`--reference=${source}`, target]);
      continue;
    }
    // Docker creates a folder where a mounted file is missing.
    if ((await succeeds("test", "-d", target)) && !(await succeeds("rmdir", target))) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Cannot write ${path}: ${project} has a folder of that name`,
      );
    }
    await runChecked(access, "mkdir", ["--parents", dirname(target)]);
    const mode = keepsMode ? [] : ["--preserve=mode"];
    // A file is written in place, to keep the owner that the app has given it. A device or pipe from a container is replaced.
    const replacing = exists ? [] : ["--remove-destination"];
    await runChecked(access, "cp", [...mode, ...replacing, "--no-target-directory", source, target]);
    await runChecked(access, "sync", [target]);
  }
}

/** Whether the project is a link to a user's own folder. Other users may enter such a folder, so its private files must stay private. */
export async function isAdopted(access: RootAccess, project: string): Promise<boolean> {
  return (await access.run("test", ["-L", project])).exitCode === 0;
}

export async function removeOtherRevisions(
  access: RootAccess,
  app: string,
  keep: readonly string[],
): Promise<void> {
  for (const digest of await listFolder(access, placesOf(app).revisions)) {
    if (!keep.includes(digest)) await access.remove(revisionFolder(app, digest));
  }
}
