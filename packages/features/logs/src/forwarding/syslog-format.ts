import type { ForwardingSettings } from "../contract/index.ts";
import type { JournalRecord } from "../journal/journal.ts";

export type SyslogMessage = Omit<JournalRecord, "cursor">;

const SYSLOG_FACILITY = 5;
const WARNING = 4;
const ELLIPSIS = "…";

export interface FrameOptions extends Pick<ForwardingSettings, "framing"> {
  readonly hostName: string;
  /** Of the whole frame. */
  readonly maxBytes: number;
}

/**
 * Formats a message as in RFC 5424, in one of the two framings of RFC 6587. The unit is the MSGID, because structured data of
 * our own would need a registered enterprise number.
 */
export function syslogFrame(record: SyslogMessage, { framing, hostName, maxBytes }: FrameOptions): string {
  const { facility, identifier, message, pid, severity, timeMs, unit } = record;
  const header = `<${facility * 8 + severity}>1 ${new Date(timeMs).toISOString()} ${headerField(hostName, 255)}`;
  const text = `${header} ${headerField(identifier, 48)} ${pid ?? "-"} ${headerField(unit, 32)} - ${message}`;
  // rsyslog writes a line break as #012 too. Unescaped, it would let a program forge another host's lines.
  if (framing === "newline") return `${cut(text.replaceAll("\n", "#012"), maxBytes - 1)}\n`;
  const counted = cut(text, maxBytes - `${maxBytes} `.length);
  return `${Buffer.byteLength(counted)} ${counted}`;
}

/** Cuts between characters, since some servers refuse invalid UTF-8. */
function cut(text: string, maxBytes: number): string {
  if (Buffer.byteLength(text) <= maxBytes) return text;
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(maxBytes - Buffer.byteLength(ELLIPSIS)));
  return text.slice(0, read) + ELLIPSIS;
}

/** Header fields are printable ASCII without spaces; `-` stands for none. */
function headerField(value: string | null, maxLength: number): string {
  return value ? value.slice(0, maxLength).replace(/[^!-~]/g, "_") : "-";
}

/** Tells the receiver of a gap. @param count undefined if it is unknown */
export function lossNotice(count: number | undefined, timeMs: number): SyslogMessage {
  const lines =
    count === undefined ? "Some lines may have been" : count === 1 ? "1 line was" : `${count} lines were`;
  return {
    timeMs,
    severity: WARNING,
    facility: SYSLOG_FACILITY,
    unit: "lines-lost",
    identifier: "pi-controller",
    pid: null,
    message: `${lines} lost: the journal was deleted or rotated faster than it could be forwarded`,
  };
}
