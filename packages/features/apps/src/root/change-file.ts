import { type RootAccess, runChecked } from "@pi-controller/hosts";

const THROUGH_DESCRIPTOR = `exec 3<"$1"
[ "$(readlink /proc/self/fd/3)" = "$1" ] || { echo "A symbolic link is in the way of $1" >&2; exit 1; }
exec "$2" "$3" /proc/self/fd/3`;

/**
 * Changes a file that a running container can replace. It is opened first and checked then, so that a link which appears after
 * a check cannot lead root to a file of the node.
 *
 * @param realPath without symbolic links
 * @throws MeshError if the path now contains a symbolic link
 */
export async function changeFile(
  access: RootAccess,
  realPath: string,
  [program, argument]: readonly ["chmod" | "chown", string],
): Promise<void> {
  await runChecked(access, "sh", ["-c", THROUGH_DESCRIPTOR, "sh", realPath, program, argument]);
}
