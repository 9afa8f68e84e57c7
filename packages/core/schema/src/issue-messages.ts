import type * as z from "zod";

type RawIssue = z.core.$ZodRawIssue;

/** Names of types, to follow `must be`. */
const typeNames: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  bigint: "a whole number",
  boolean: "true or false",
  array: "a list",
  tuple: "a list",
  set: "a list",
  object: "an object",
  record: "an object",
  map: "an object",
  date: "a date",
};

/** Names of formats, to follow `must be`. */
const formatNames: Readonly<Record<string, string>> = {
  cidrv4: "a network such as 192.168.1.0/24",
  cidrv6: "a network such as fd00::/8",
  date: "a date such as 2026-01-31",
  datetime: "a date and time such as 2026-01-31T12:00:00Z",
  duration: "a duration such as PT15M",
  email: "an email address",
  hostname: "a host name",
  ipv4: "an IPv4 address such as 192.168.1.20",
  ipv6: "an IPv6 address such as fd00::20",
  mac: "a MAC address such as dc:a6:32:01:02:03",
  time: "a time such as 12:00:00",
  ulid: "a ULID",
  url: "a URL such as https://example.org",
  uuid: "a UUID",
};

/** Units of sizes, in singular and plural. */
const units: Readonly<Record<string, readonly [string, string]>> = {
  string: ["character", "characters"],
  array: ["entry", "entries"],
  set: ["entry", "entries"],
  map: ["entry", "entries"],
  record: ["entry", "entries"],
  file: ["byte", "bytes"],
};

/** The fallback message. */
export const NOT_VALID = "is not valid";

/**
 * A zod error map that tells people what to enter. Pass it as `error` when parsing user input. A message in the
 * schema takes precedence.
 *
 * @returns the text that follows the field name, such as `must be at least 500`. It never contains the value, which
 *   may be secret
 */
export function issueMessage(issue: RawIssue): string {
  switch (issue.code) {
    case "invalid_type":
      return typeProblem(issue.expected, issue.input);
    case "invalid_value":
      return mustBe(oneOf(issue.values), issue.input);
    case "too_small":
      return sizeProblem(issue, issue.minimum, issue.inclusive === false ? "more than" : "at least");
    case "too_big":
      return sizeProblem(issue, issue.maximum, issue.inclusive === false ? "less than" : "at most");
    case "invalid_format":
      return formatProblem(issue);
    case "not_multiple_of":
      return `must be a multiple of ${issue.divisor}`;
    case "unrecognized_keys":
      return "unknown field";
    case "invalid_union":
      return Array.isArray(issue.options) ? `must be ${oneOf(issue.options)}` : NOT_VALID;
    case "custom":
    case "invalid_element":
    case "invalid_key":
      return NOT_VALID;
  }
}

function typeProblem(expected: string, input: unknown): string {
  if (expected === "never") return "must be omitted";
  if (expected === "nonoptional") return "required";
  const text = mustBe(typeNames[expected] ?? expected, input);
  // A number of the wrong kind, such as 1.5 or NaN, needs no "not a number".
  if (input === undefined || (typeof input === "number" && text.endsWith("number"))) return text;
  return `${text}, not ${input === null ? "null" : typeNames[Array.isArray(input) ? "array" : typeof input]}`;
}

function mustBe(what: string, input: unknown): string {
  if (input !== undefined) return `must be ${what}`;
  return what === "text" ? "required" : `required (${what})`;
}

function sizeProblem(
  { origin, exact }: { readonly origin: string; readonly exact?: boolean },
  limit: number | bigint,
  bound: string,
): string {
  const unit = units[origin];
  if (unit === undefined) return `must be ${bound} ${limit}`;
  if (bound === "at least" && Number(limit) === 1 && !exact) return "must not be empty";
  return `must have ${exact ? "exactly" : bound} ${limit} ${unit[Number(limit) === 1 ? 0 : 1]}`;
}

function formatProblem(issue: Extract<RawIssue, { code: "invalid_format" }>): string {
  const { format, prefix, suffix, includes, pattern } = issue as Readonly<Record<string, unknown>>;
  if (format === "starts_with") return `must start with ${String(prefix)}`;
  if (format === "ends_with") return `must end with ${String(suffix)}`;
  if (format === "includes") return `must contain ${String(includes)}`;
  const name = formatNames[String(format)];
  if (name !== undefined) return `must be ${name}`;
  return format === "regex" ? `must match ${String(pattern)}` : `must be ${String(format)}`;
}

/** Formats values as `low, high or hold`. */
function oneOf(values: readonly unknown[]): string {
  const texts = values.map((value) => (value === "" ? "empty" : String(value)));
  return texts.length < 2 ? texts.join("") : `${texts.slice(0, -1).join(", ")} or ${texts.at(-1)}`;
}
