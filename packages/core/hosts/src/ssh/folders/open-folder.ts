import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { SshConnection } from "../ssh-connection.ts";
import type { RemoteFolder } from "./remote-folder.ts";
import { SftpFolder } from "./sftp-folder.ts";
import { hasShellTools, shellFolder } from "./shell-folder.ts";

/**
 * Opens a folder through the account's shell, or through SFTP if it has none. The shell comes first because it can hash
 * a file without sending it back, and because SFTP breaks when the shell's start-up files print something.
 *
 * @param connect logs in
 * @param folder absolute, or relative to the account's home directory
 * @throws MeshError FAILED_PRECONDITION when the account allows neither, and whatever `connect` throws
 */
export async function openRemoteFolder(
  connect: () => Promise<SshConnection>,
  folder: string,
): Promise<RemoteFolder> {
  const first = await connect();
  const noShell = await whyNoShell(first);
  if (noShell === undefined) return shellFolder(first, folder);
  // Some SFTP servers hang up when they are asked to run a command.
  const connection = first.isOpen ? first : await connect();
  try {
    return new SftpFolder(connection, await connection.startSftp(), folder);
  } catch (error) {
    connection.close();
    const reason = connection.quote(errorMessage(error));
    throw new MeshError("FAILED_PRECONDITION", `${noShell}. SFTP did not start either: ${reason}`);
  }
}

async function whyNoShell(connection: SshConnection): Promise<string | undefined> {
  try {
    if (await hasShellTools(connection)) return undefined;
    return `${connection.account} lacks standard programs such as base64 or sha256sum`;
  } catch (error) {
    return errorMessage(error);
  }
}
