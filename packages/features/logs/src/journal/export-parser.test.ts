import { cleanText } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { exportedEntry } from "../testing/export-format.ts";
import { ExportParser, MAX_VALUE_BYTES } from "./export-parser.ts";
import { recordOf } from "./exported-record.ts";

function parse(data: Buffer, chunkBytes: number): Record<string, string>[] {
  const parser = new ExportParser();
  const entries = [];
  for (let start = 0; start < data.length; start += chunkBytes) {
    entries.push(...parser.push(data.subarray(start, start + chunkBytes)));
  }
  return entries.map((fields) => Object.fromEntries(fields));
}

describe("ExportParser", () => {
  it("reads text and binary fields, regardless of chunk boundaries", () => {
    const entries = [
      { A: "grün=x", B: "" },
      { MESSAGE: "one\n\n_PID=1\n", C: "3" },
    ];
    const data = Buffer.concat(entries.map(exportedEntry));
    for (let size = 1; size <= data.length; size++) expect(parse(data, size)).toEqual(entries);
  });

  it.each([7, 4_096, 1_000_000])("truncates huge values when reading chunks of %i bytes", (size) => {
    const full = "x".repeat(MAX_VALUE_BYTES);
    const data = exportedEntry({
      TEXT: full.repeat(5),
      BINARY: Buffer.from(full.repeat(5)),
      FITS: Buffer.from(full),
    });
    expect(parse(data, size)).toEqual([{ TEXT: `${full}…`, BINARY: `${full}…`, FITS: full }]);
  });
});

describe("recordOf", () => {
  const record = (fields: Record<string, string>) => recordOf(new Map(Object.entries(fields)));

  it("trusts the UNIT field only from systemd", () => {
    expect(record({ _PID: "1", UNIT: "ssh.service", _SYSTEMD_UNIT: "init.scope" }).unit).toBe("ssh.service");
    expect(record({ _PID: "9", UNIT: "ssh.service", _SYSTEMD_UNIT: "a.service" }).unit).toBe("a.service");
  });

  it("replaces invalid fields with safe values", () => {
    expect(record({ PRIORITY: "9", SYSLOG_FACILITY: "DHCP4", SYSLOG_IDENTIFIER: "a\nb" })).toMatchObject({
      severity: 6,
      facility: 1,
      identifier: "a_b",
      message: "",
    });
  });
});

it.each([
  ["\u001b]0;title\u0007a\u001b[2J\tb\n", "a\tb"],
  ["a\u009b1m\u202e\rb\u001b", "a\ufffd1m\ufffd\ufffdb\ufffd"],
  [
    '{"setupCode":"AB12C-DE34F","url":"https://pi/#setup=AB12C-DE34F"}',
    '{"setupCode":"(secret)","url":"https://pi/#setup=(secret)"}',
  ],
  ["  Set-up code   AB12C-DE34F", "  Set-up code   (secret)"],
  ["token abcdef.0123456789abcdef", "token (secret)"],
])("cleanText turns %j into %j", (text, clean) => {
  expect(cleanText(text)).toBe(clean);
});
