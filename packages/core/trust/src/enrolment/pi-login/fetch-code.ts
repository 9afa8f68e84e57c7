import { randomBytes } from "node:crypto";
import type { Clock } from "@pi-controller/runtime";
import type { PiLogin } from "@pi-controller/schema";
import * as z from "zod";
import { CRYPT_SETTING, unixCrypt } from "../../crypto/unix-crypt.ts";
import type { Contact } from "../member/contacts.ts";
import { ask, patiently } from "../member/exchange.ts";
import { LOGIN_METHOD, loginAnswerSchema, SALT_METHOD } from "../protocol/messages.ts";
import { NONCE_BYTES } from "../protocol/transcript.ts";
import { requestCode } from "./login-exchange.ts";
import { loginRefused, normalUserName, refuseWellKnown, wrongLogin } from "./login-rules.ts";

export const saltAnswerSchema = z.union([
  z.object({ setting: z.string().regex(CRYPT_SETTING) }),
  z.object({ refusal: z.enum(["no-password", "too-many-guesses"]) }),
]);

/** The node starts its root helper, and hashes the well-known passwords once. */
const STEP_TIMEOUT_MS = 60_000;

/**
 * Gets a pending node's set-up code for the Pi's login. An impostor learns only whether one guess of its own was right.
 *
 * @throws MeshError INVALID_ARGUMENT naming `piPassword`, FAILED_PRECONDITION if the node accepts no login,
 *   RESOURCE_EXHAUSTED, UNAVAILABLE
 */
export async function fetchCode(clock: Clock, contact: Contact, login: PiLogin): Promise<string> {
  refuseWellKnown(login);
  const salt = await patiently(clock, () => ask(contact, SALT_METHOD, {}, saltAnswerSchema, STEP_TIMEOUT_MS));
  if ("refusal" in salt) throw loginRefused(salt.refusal);
  const [hash = ""] = await unixCrypt(salt.setting, [login.piPassword]);
  const { message, open } = requestCode(
    { userName: normalUserName(login.piUser), hash },
    { member: contact.network.self, pending: contact.pending },
    randomBytes(NONCE_BYTES),
  );
  const code = open(await ask(contact, LOGIN_METHOD, message, loginAnswerSchema, STEP_TIMEOUT_MS));
  if (code === undefined) throw wrongLogin();
  return code;
}
