// Programs such as apt hold an inhibitor lock while a shutdown would damage their work. See org.freedesktop.login1(5).
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { cleanText } from "../clean-text.ts";
import type { RootAccess } from "../root-access.ts";

const LIST_INHIBITORS = [
  ...["--json=short", "--timeout=2", "call"],
  ...[
    "org.freedesktop.login1",
    "/org/freedesktop/login1",
    "org.freedesktop.login1.Manager",
    "ListInhibitors",
  ],
];

/** What is inhibited, by whom, why and in which mode; then the holder's user id and process id. */
const inhibitorSchema = z.tuple([z.string(), z.string(), z.string(), z.string(), z.number(), z.number()]);
const replySchema = z.object({ data: z.tuple([z.array(inhibitorSchema)]) });

export const MAX_BLOCKER_LENGTH = 200;

/**
 * Finds a program that blocks restarts and shutdowns. Before version 257, systemd lets root ignore it, but its work
 * would be damaged all the same.
 *
 * @returns its name and reason, such as `APT (Installing packages)`; null if there is none, or logind does not answer
 */
export async function findShutdownBlocker(access: Pick<RootAccess, "run">): Promise<string | null> {
  const { exitCode, stdout } = await access.run("busctl", LIST_INHIBITORS);
  if (exitCode !== 0) return null;
  const [inhibitors] = replySchema.parse(JSON.parse(stdout)).data;
  const blocker = inhibitors.find(
    ([what, , , mode]) => mode === "block" && what.split(":").includes("shutdown"),
  );
  if (blocker === undefined) return null;
  const [, who, why] = blocker;
  return cleanText(why === "" ? who : `${who} (${why})`).slice(0, MAX_BLOCKER_LENGTH);
}

/** @param blocker from `findShutdownBlocker` @throws MeshError FAILED_PRECONDITION unless it is null */
export function refuseIfBlocked(blocker: string | null): void {
  if (blocker === null) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Restarts and shutdowns are blocked by ${blocker}. Try again when it has finished`,
  );
}
