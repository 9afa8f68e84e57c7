export { fetchHostKey } from "./connect.ts";
export { openRemoteFolder } from "./folders/open-folder.ts";
export type { ByteRange, ListedFile } from "./folders/remote-folder.ts";
export { decodePrivateKey } from "./keys/private-key.ts";
export { sshAccess } from "./ssh-access.ts";
export { SshConnection, type SshLogin, type SshTarget } from "./ssh-connection.ts";
