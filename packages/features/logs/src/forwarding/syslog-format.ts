import type { JournalRecord } from "../journal/journal.ts";

export type SyslogMessage = Omit<JournalRecord, "cursor">;

const SYSLOG_FACILITY = 5;
const WARNING = 4;

/**
 * Formats a message as in RFC 5424, with the octet count of RFC 5425 and RFC 6587 before it. The unit is the MSGID,
 * because structured data of our own would need a registered enterprise number.
 */
export function syslogFrame(record: SyslogMessage, hostName: string): string {
  const { facility, identifier, message, pid, severity, timeMs, unit } = record;
  const header = `<${facility * 8 + severity}>1 ${new Date(timeMs).toISOString()} ${headerField(hostName, 255)}`;
  const text = `${header} ${headerField(identifier, 48)} ${pid ?? "-"} ${headerField(unit, 32)} - ${message}`;
  return `${Buffer.byteLength(text)} ${text}`;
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
