/** A grant of a pin, as its holder saw it. All times are in ms on one clock. */
export interface Grant {
  readonly owner: string;
  readonly resource: string;
  readonly id: string;
  readonly token: string;
  /** When the request was sent, and when the response arrived. */
  readonly sentMs: number;
  readonly acknowledgedMs: number;
  /** It is certainly held until then: the term starts no earlier than the request or renewal was sent. */
  standsUntilMs: number;
  /** It is certainly over from then on: the term starts no later than the last response. */
  overFromMs: number;
}

/** A write that was accepted. */
export interface AcceptedWrite {
  readonly grant: Grant;
  readonly sentMs: number;
}

/** The responses that pin clients received. */
export interface PinHistory {
  readonly grants: readonly Grant[];
  readonly writes: readonly AcceptedWrite[];
}

/** Finds everything in a history that is impossible if a pin has one holder at a time and tokens fence off former holders. */
export function contradictions(history: PinHistory): string[] {
  return [...twoHolders(history), ...tokensOutOfOrder(history), ...staleWrites(history)];
}

function twoHolders({ grants }: PinHistory): string[] {
  return checkPairsAtOneOwner(grants, (one, other) => {
    const overlap = one.acknowledgedMs < other.standsUntilMs && other.acknowledgedMs < one.standsUntilMs;
    if (one.resource !== other.resource || !overlap) return [];
    return [`two hold a pin: ${describe(one)} and ${describe(other)}`];
  });
}

function tokensOutOfOrder({ grants }: PinHistory): string[] {
  return checkPairsAtOneOwner(grants, (one, other) => {
    const order = compareTokens(one.token, other.token);
    if (order === 0) return [`a token was given out twice: ${describe(one)} and ${describe(other)}`];
    const [lower, higher] = order < 0 ? [one, other] : [other, one];
    if (higher.acknowledgedMs >= lower.sentMs) return [];
    return [`a later grant has a lower token: ${describe(higher)}, then ${describe(lower)}`];
  });
}

function staleWrites({ grants, writes }: PinHistory): string[] {
  return writes.flatMap(({ grant, sentMs }) => {
    const newer = grants.find(
      (other) =>
        other.owner === grant.owner &&
        other.resource === grant.resource &&
        other.acknowledgedMs < sentMs &&
        compareTokens(other.token, grant.token) > 0,
    );
    const at = `a write sent at ${sentMs.toFixed(0)} was accepted under ${describe(grant)}`;
    if (newer !== undefined) return [`${at}, after ${describe(newer)}`];
    return sentMs > grant.overFromMs ? [`${at}, which was over`] : [];
  });
}

/** Tokens are `<boot epoch>.<number>`, compared by boot epoch first. Negative when `one` is lower. */
export function compareTokens(one: string, other: string): number {
  const [[epoch = 0, number = 0], [otherEpoch = 0, otherNumber = 0]] = [one, other].map((token) =>
    token.split(".").map(Number),
  ) as [number[], number[]];
  return epoch - otherEpoch || number - otherNumber;
}

function describe(grant: Grant): string {
  const { owner, resource, id, token, sentMs, acknowledgedMs, standsUntilMs, overFromMs } = grant;
  const times = [sentMs, acknowledgedMs, standsUntilMs, overFromMs].map((ms) => ms.toFixed(0)).join(", ");
  return `${resource} of ${owner}, ${id} with token ${token} (asked, granted, stands until, over from: ${times})`;
}

/** Keeps only the findings, because an hour's grants make millions of pairs. */
function checkPairsAtOneOwner(
  grants: readonly Grant[],
  check: (one: Grant, other: Grant) => string[],
): string[] {
  return [...Map.groupBy(grants, ({ owner }) => owner).values()].flatMap((atOwner) =>
    atOwner.flatMap((one, index) => atOwner.slice(index + 1).flatMap((other) => check(one, other))),
  );
}
