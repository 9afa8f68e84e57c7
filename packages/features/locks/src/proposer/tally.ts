// Interprets the replies of one round. Sets have an odd size, so a majority against something also rules out one for it.
import type { HeldLock } from "../contract/index.ts";
import type { PublicPromise, ReplyOf, Terms } from "../protocol/messages.ts";

/** `contended`: other attempts or a low token were in the way, so another attempt may succeed at once. */
export type AcquireVerdict =
  | { readonly result: "granted" | "contended" | "full" }
  | { readonly result: "held" | "recovering"; readonly remainingMs: number };

function having<Reply extends { readonly result: string }, Result extends Reply["result"]>(
  replies: readonly Reply[],
  result: Result,
): readonly Extract<Reply, { result: Result }>[] {
  return replies.filter((reply): reply is Extract<Reply, { result: Result }> => reply.result === result);
}

/** The largest group with the same token; of equal ones, that with the higher token. */
function mostCommon<T extends { readonly token: number }>(items: readonly T[]): readonly T[] {
  const groups = [...Map.groupBy(items, ({ token }) => token)];
  groups.sort(([oneToken, one], [otherToken, other]) => other.length - one.length || otherToken - oneToken);
  return groups[0]?.[1] ?? [];
}

export function judgeAcquire(
  replies: readonly ReplyOf<"acquire">[],
  majority: number,
  isFinal: boolean,
): AcquireVerdict | undefined {
  if (replies.length < majority) return undefined;
  if (having(replies, "promised").length >= majority) return { result: "granted" };
  const soonest = (items: readonly { readonly remainingMs: number }[]) =>
    Math.min(...items.map(({ remainingMs }) => remainingMs));
  const held = mostCommon(having(replies, "held"));
  if (held.length >= majority) return { result: "held", remainingMs: soonest(held) };
  if (having(replies, "stale").length > 0) return { result: "contended" };
  if (!isFinal) return undefined;
  if (held.length > 0) return { result: "contended" };
  const recovering = having(replies, "recovering");
  return recovering.length > 0
    ? { result: "recovering", remainingMs: soonest(recovering) }
    : { result: "full" };
}

export function judgeRenew(
  replies: readonly ReplyOf<"renew">[],
  majority: number,
): Terms | "lost" | undefined {
  const renewed = having(replies, "renewed");
  if (renewed.length >= majority) return renewed[0]?.terms;
  return replies.length - renewed.length >= majority ? "lost" : undefined;
}

export function judgeSetNote(
  replies: readonly ReplyOf<"setNote">[],
  majority: number,
  isFinal: boolean,
): ReplyOf<"setNote">["result"] | undefined {
  const count = (wanted: string) => replies.filter(({ result }) => result === wanted).length;
  if (count("stored") >= majority) return "stored";
  if (count("refused") >= majority) return "refused";
  return isFinal && count("full") > 0 ? "full" : undefined;
}

/** For operations that only need to reach a majority. */
export function judgeDelivery(replies: readonly unknown[], majority: number): true | undefined {
  return replies.length >= majority ? true : undefined;
}

/** The locks that may be held, sorted by name. Decided early only if a majority agrees about each of them. */
export function judgeRead(
  replies: readonly ReplyOf<"read">[],
  majority: number,
  isFinal: boolean,
): readonly HeldLock[] | undefined {
  if (replies.length < majority) return undefined;
  const byName = Map.groupBy(
    replies.flatMap(({ promises }) => promises),
    ({ name }) => name,
  );
  const informed = replies.filter(({ isRecovering }) => !isRecovering);
  const informedCounts = Map.groupBy(
    informed.flatMap(({ promises }) => promises),
    ({ name }) => name,
  );
  const held = [...byName]
    .filter(([name]) => informed.length - (informedCounts.get(name)?.length ?? 0) < majority)
    .map(([, promises]) => mostCommon(promises));
  const isClear = informed.length >= majority && held.every(({ length }) => length >= majority);
  if (!isClear && !isFinal) return undefined;
  return held.flatMap(toHeldLock).sort((one, other) => (one.name < other.name ? -1 : 1));
}

function toHeldLock(promises: readonly PublicPromise[]): readonly HeldLock[] {
  const expiresInMs = Math.ceil(Math.max(...promises.map(({ remainingMs }) => remainingMs)));
  const isRevoked = promises.some(({ isRenewable }) => !isRenewable);
  return promises
    .slice(0, 1)
    .map(({ holder, name, token, ttlMs }) => ({ name, holder, token, ttlMs, expiresInMs, isRevoked }));
}
