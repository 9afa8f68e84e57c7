import type { LogEntry, LogLevel } from "./contract/index.ts";

const MAX_MESSAGE_CHARACTERS = 4_000;
/** An unclaimed node logs its set-up code on purpose, but the API must never return it. */
const SECRET_FIELD = "setupCode";

/** Parses a line of the peer's own log. @returns undefined for a line that must not be shown */
export function entryOfPeer(line: string, writtenMs: number): LogEntry | undefined {
  const values: Readonly<Record<string, unknown>> = parsed(line) ?? { msg: line.trim() };
  const { component, level, msg, name: _node, time, ...fields } = values;
  if (SECRET_FIELD in fields || typeof msg !== "string" || msg === "") return undefined;
  return {
    time: typeof time === "string" ? time : new Date(writtenMs).toISOString(),
    level: levelOf(level),
    component: typeof component === "string" ? component : null,
    message: shortened(msg),
    fields,
  };
}

function parsed(line: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

const levels: Readonly<Record<string, LogLevel>> = {
  debug: "debug",
  trace: "debug",
  info: "info",
  warn: "warn",
  warning: "warn",
  error: "error",
  fatal: "error",
  panic: "error",
  // Kubernetes components begin each line with a severity letter and the date.
  I: "info",
  W: "warn",
  E: "error",
  F: "error",
};

function levelOf(level: unknown): LogLevel {
  return levels[String(level)] ?? "info";
}

/** Parses a K3s line: `time="..." level=info msg="..."`, or klog's `I1224 10:00:00.000000 1 file.go:1] ...`. */
export function entryOfK3s(line: string, writtenMs: number): LogEntry {
  const [, level, rest] = /^time="[^"]*" level=(\w+) (?:msg=)?(.*)$/s.exec(line) ?? [];
  const [, letter, text] = /^([IWEF])\d{4} [\d:.]+\s+\d+ (.*)$/s.exec(line) ?? [];
  return {
    time: new Date(writtenMs).toISOString(),
    level: levelOf(level ?? letter),
    component: null,
    message: shortened(unquoted(rest ?? text ?? line)),
    fields: {},
  };
}

/** Strips the quotes from a message that is one quoted string. */
function unquoted(text: string): string {
  const value = /^"(?:[^"\\]|\\.)*"$/s.test(text) ? parsedText(text) : undefined;
  return value ?? text;
}

function parsedText(text: string): string | undefined {
  try {
    return JSON.parse(text) as string;
  } catch {
    return undefined;
  }
}

function shortened(text: string): string {
  return text.length > MAX_MESSAGE_CHARACTERS ? `${text.slice(0, MAX_MESSAGE_CHARACTERS)}…` : text;
}
