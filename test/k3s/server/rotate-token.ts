// Follows K3s' pkg/server/handlers/token.go at commit 44e1c0b4.
import { randomBytes } from "node:crypto";
import { StatusError } from "../client/status-error.ts";
import { formatToken, parseToken } from "../cluster-token.ts";
import { rotateBootstrapData } from "../datastore/bootstrap-data.ts";
import type { Store } from "../datastore/store.ts";
import { messageOf } from "../log.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";

/**
 * Changes the token file first and the datastore second, so a failure leaves them different. It changes no configuration, and
 * running servers go on accepting the old token.
 *
 * @throws StatusError
 */
export async function rotateToken(files: ClusterFiles, store: Store, body: Buffer): Promise<string> {
  const { newToken } = JSON.parse(body.toString()) as { readonly newToken: string };
  const password = newToken === "" ? randomBytes(16).toString("hex") : newToken;
  const old = parseToken(files.read("token").trim()).password;
  files.write("token", `${formatToken(`server:${password}`, files.authority("server-ca").certificate)}\n`);
  try {
    if (parseToken(password).bootstrap !== undefined) throw new Error("failed to normalize server token");
    await rotateBootstrapData(store, old, password);
  } catch (error) {
    throw new StatusError(500, "InternalError", `token error: ${messageOf(error)}`);
  }
  return "";
}
