const TOKEN =
  /[\t\n\r ]*(?:([{}[\],:])|("(?:[ !#-[\]-\uffff]|\\(?:["\\/bfnrt]|u[0-9A-Fa-f]{4}))*")|(true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?![0-9A-Za-z.+-])))/y;
const BLANK = /[\t\n\r ]*/y;

type Expected = "value" | "first value" | "key" | "first key" | "colon" | "comma";

/**
 * Locates the error in text that `JSON.parse` rejected. V8's message has no position for short texts.
 *
 * @returns the offset of the first invalid character, or the text's length if it ends too early
 */
export function jsonErrorOffset(text: string): number {
  const open: ("{" | "[")[] = [];
  let expected: Expected | "end" = "value";
  let offset = 0;
  for (;;) {
    BLANK.lastIndex = offset;
    offset += BLANK.exec(text)?.[0].length ?? 0;
    TOKEN.lastIndex = offset;
    const match = TOKEN.exec(text);
    if (match === null || expected === "end") return offset;
    const [whole, mark, string] = match;
    const next = advance(expected, mark ?? (string === undefined ? "literal" : "string"), open);
    if (next === undefined) return offset;
    expected = next;
    offset += whole.length;
  }
}

/** Consumes one token, and updates `open`, the stack of open brackets. @returns undefined if the token is not allowed here */
function advance(expected: Expected, token: string, open: ("{" | "[")[]): Expected | "end" | undefined {
  const afterValue = () => (open.length === 0 ? "end" : "comma");
  const inside = open.at(-1);
  const mayClose = expected === "comma" || expected === "first value" || expected === "first key";
  if (mayClose && token === (inside === "{" ? "}" : "]")) {
    open.pop();
    return afterValue();
  }
  switch (expected) {
    case "value":
    case "first value":
      if (token === "{" || token === "[") {
        open.push(token);
        return token === "{" ? "first key" : "first value";
      }
      return token === "string" || token === "literal" ? afterValue() : undefined;
    case "key":
    case "first key":
      return token === "string" ? "colon" : undefined;
    case "colon":
      return token === ":" ? "value" : undefined;
    case "comma":
      if (token !== ",") return undefined;
      return inside === "{" ? "key" : "value";
  }
}
