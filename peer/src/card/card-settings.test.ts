import { describe, expect, it } from "vitest";
import { type CardReading, readCardSettings } from "./card-settings.ts";

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFB";
const TOKEN = `picjoin_${"a".repeat(16)}_${"b".repeat(32)}_${"A".repeat(43)}`;
const FILE = `# A Pi in the kitchen
name: Pi-Kitchen   # above the door
setup-code: abcde-fghjk-mnpqr-stvwx
join-token:
wifi:
  name: Home
  password: 12345678
  country: de
time-server: 192.168.1.1, ntp.example.org
ssh-key: ${KEY} me@laptop
`;

const read = (text: string) => readCardSettings(Buffer.from(text));
/** Omits the positions in the text, which differ. */
function valuesOf({ settings, problems }: CardReading) {
  const { name, setupCode, joinToken, wifi, timeServers, sshKeys } = settings;
  const password = wifi?.value.password?.value;
  return {
    problems,
    name: name?.value,
    setupCode: setupCode?.value,
    joinToken: joinToken?.value,
    wifi: wifi && { ...wifi.value, password },
    timeServers: timeServers?.value,
    sshKeys: sshKeys?.value,
  };
}
const expected = {
  problems: [],
  name: "pi-kitchen",
  setupCode: "ABCDE-FGHJK-MNPQR-STVWX",
  joinToken: undefined,
  wifi: { name: "Home", password: "12345678", country: "DE", hidden: false },
  timeServers: ["192.168.1.1", "ntp.example.org"],
  sshKeys: [`${KEY} me@laptop`],
};

describe("the labels on a card", () => {
  it.each([
    "labels: room=Lab 2, row=07",
    "labels: room=Lab 2, row=07,",
    "labels: [room=Lab 2, row=07]",
    "labels:\n  room: Lab 2\n  row: 07",
    "labels: {room: Lab 2, row: 07}",
  ])("reads %j", (text) => {
    expect(read(text).settings.labels?.value).toEqual({ room: "Lab 2", row: "07" });
  });

  it.each(["lab", "room=lab row=2", "room=a, room=b", "my room=lab", "{room: [a]}"])(
    "withholds only the labels for %j, and says what was expected",
    (labels) => {
      const { problems, settings } = read(`name: pi-1\nlabels: ${labels}`);
      expect([settings.name?.value, settings.labels]).toEqual(["pi-1", undefined]);
      expect(problems).toEqual([{ line: 2, message: expect.stringContaining("such as room=lab") }]);
    },
  );
});

describe("readCardSettings", () => {
  const utf16 = Buffer.from(`\uFEFF${FILE}`, "utf16le");
  it.each([
    ["unchanged", Buffer.from(FILE)],
    [
      "with Windows line endings and a byte-order mark",
      Buffer.from(`\uFEFF${FILE.replaceAll("\n", "\r\n")}`),
    ],
    ["with classic Mac line endings", Buffer.from(FILE.replaceAll("\n", "\r"))],
    ["in UTF-16", utf16],
    ["in UTF-16, big-endian", Buffer.from(utf16).swap16()],
    ["with tabs", Buffer.from(FILE.replaceAll("  ", "\t"))],
    ["without spaces after colons", Buffer.from(FILE.replaceAll(": ", ":"))],
    ["with a word processor's quotes", Buffer.from(FILE.replace("Home", "“Home”"))],
    [
      "with different capitalization",
      Buffer.from(FILE.replace("setup-code", "Setup_Code").replace("wifi", "WiFi")),
    ],
  ])("reads the file %s", (_how, bytes) => {
    expect(valuesOf(readCardSettings(bytes))).toEqual(expected);
  });

  it("reports no problems for a file without settings", () => {
    for (const text of ["", "# name: pi\n", "name:\nwifi:\n"])
      expect(valuesOf(read(text)).problems).toEqual([]);
  });

  it("reads quoted passwords literally, and asks for quotes around YAML special characters", () => {
    const wifi = (password: string) => read(`wifi:\n  name: Home\n  country: DE\n  password: ${password}\n`);
    expect(wifi("'a #b: \\c {d}'").settings.wifi?.value.password?.value).toBe("a #b: \\c {d}");
    expect(wifi("00001234").settings.wifi?.value.password?.value).toBe("00001234");
    for (const password of [
      "secret #123",
      "#secret123",
      "# secret123",
      "  #secret123",
      "&secret 12345678",
      "!secret 12345678",
      "!!secret123",
      "&secret123",
      "!secret123",
      "*secret123",
      "{secret123}",
      "secret: 123",
      "@secret123",
    ]) {
      const { settings, problems } = wifi(password);
      expect(settings.wifi, password).toBeUndefined();
      expect(problems, password).toEqual([{ line: 4, message: expect.stringContaining("single quotes") }]);
      expect(JSON.stringify(problems)).not.toContain("secret");
    }
  });

  it.each([
    ["name: pi kitchen", 1, /^name: expected letters/],
    ["name: $(reboot)", 1, /^name: expected letters/],
    ["\nsetup-code: ABCDE", 2, /^setup-code: expected 20 letters/],
    ["join-token: picjoin_secret", 1, /^join-token: expected a join token/],
    ["name: a\ncolour: secret", 2, /^unknown setting; expected lines with name, setup-code/],
    ["name: a\nname: b", 2, /twice/],
    ["secret", 1, /^expected lines with name/],
    ["time-server: a;secret", 1, /^time-server: expected a name or an address/],
    [`ssh-key: ${KEY.slice(0, -4)}`, 1, /^ssh-key: expected a public key/],
    [`ssh-key: command="secret" ${KEY}`, 1, /^ssh-key: expected a public key/],
    ["read-only-root: secret", 1, /^read-only-root: expected yes or no/],
    ["read-only-root: taken", 1, /^read-only-root: expected yes or no/],
    ["name: #secret", 1, /^name: expected letters/],
    ["time-server: #secret", 1, /^time-server: expected/],
    ["time-server: 192.168.1.300", 1, /^time-server: expected/],
    ["setup-code: taken\nSetup_Code: secret", 2, /twice/],
    [`ssh-key:\n  ${KEY} a\n  from="secret" ${KEY} b`, 2, /^ssh-key: expected/],
    [`ssh-key:\n  ${KEY} a\n  restrict ${KEY} b`, 2, /^ssh-key: expected/],
    [`ssh-key:\n  ${KEY} a\n  ${KEY.replace("ssh-ed25519", "ed25519")} b`, 2, /^ssh-key: expected/],
    ["wifi:\n  name: Home\n  country: DE\n  password: null", 4, /^wifi password: expected 8 to 63/],
    ["wifi: Home", 1, /^wifi: expected lines with name, password/],
    ["wifi:\n  name: Home", 2, /^wifi: country is missing/],
    ["wifi:\n  name: Home\n  country: Germany", 3, /^wifi country: expected two letters/],
    ["wifi:\n  name: Home\n  country: DE\n  password: secret", 4, /^wifi password: expected 8 to 63/],
  ])("reports the problem with %j without revealing the value", (text, line, message) => {
    const { problems } = read(text);
    expect(problems).toEqual([{ line, message: expect.stringMatching(message) }]);
    expect(JSON.stringify(problems)).not.toMatch(/secret/);
  });

  it.each([
    ["yes", true],
    ["True", true],
    ["'on'", true],
    ["no", false],
    ["false", false],
  ])("accepts %s for read-only-root", (text, value) => {
    expect(read(`read-only-root: ${text}\n`).settings.readOnlyRoot?.value).toBe(value);
  });

  it.each([
    `ssh-key:\n  ${KEY} a\n  ${KEY} b`,
    `ssh-key: ${KEY} a\n  ${KEY} b`,
    `ssh-key: ${KEY} a, ${KEY} b`,
    `ssh-key: >\n  ${KEY} a\n  ${KEY} b`,
    `ssh-key: |\n\t${KEY} a\n\t${KEY} b`,
    `ssh-key:\n- ${KEY} a\n- ${KEY} b`,
    `ssh-key: ${KEY} a\nssh-key: ${KEY} b`,
    `ssh-key: ${KEY.replace(" ", "\n  ")}\n  a\nSSH_Key: ${KEY} b`,
  ])("reads both keys of %j", (text) => {
    expect(valuesOf(read(text))).toMatchObject({ problems: [], sshKeys: [`${KEY} a`, `${KEY} b`] });
  });

  it.each([
    ["wifi:\n  name: Home\n  country: DE\npassword: 12345678", "wifi"],
    ["wifi:\n  name: Home\n  country: DE\npsk: 12345678", "wifi"],
    ["wifi:\n  name: Home\n  country: DE\n  password: 12345678\nhidden: yes", "wifi"],
    ["wifi: { name: Home, country: DE, pasword: 12345678 }", "wifi"],
    ["wifi:\nname: Home\npassword: 12345678\ncountry: DE", "name"],
    ["#wifi:\n  name: Home\n  password: 12345678\n  country: DE", "name"],
    ["wifi:\n  password: 12345678\n  country: DE\nname: Home", "name"],
    ["name: a\nName: b", "name"],
    ["read-only-root: yes\nsecond-sytem: yes", "readOnlyRoot"],
    ["read-only-root: yes\nsecond-system: yse", "readOnlyRoot"],
  ] as const)("does not apply the ambiguous setting in %j", (text, setting) => {
    const { settings, problems } = read(text);
    expect(settings[setting]).toBeUndefined();
    expect(problems).not.toEqual([]);
  });

  it("sets up an open network when the password is left out", () => {
    const reading = valuesOf(read("wifi:\n  name: Cafe\n  country: DE\n"));
    expect(reading).toMatchObject({ problems: [], wifi: { name: "Cafe", password: undefined } });
  });

  it.each(["password:", "password:   # none", "password: ''", "hidden:"])(
    "sets up no network when %j has no value",
    (line) => {
      const { settings, problems } = read(`wifi:\n  name: Cafe\n  country: DE\n  ${line}\n`);
      expect(settings.wifi).toBeUndefined();
      expect(problems).toEqual([{ line: 4, message: expect.stringMatching(/^wifi \w+: expected/) }]);
    },
  );

  it.each(["UK", "uk", "XX", "EN", "EU", "DD", "ZZ"])("rejects %s as a country", (code) => {
    const { settings, problems } = read(`wifi:\n  name: Cafe\n  country: ${code}\n`);
    expect(settings.wifi).toBeUndefined();
    expect(problems).toEqual([{ line: 3, message: expect.stringContaining("GB for the UK") }]);
  });

  it.each(["GB", "US", "NO", "TW"])("accepts %s as a country", (code) => {
    expect(read(`wifi:\n  name: Cafe\n  country: ${code}\n`).settings.wifi?.value.country).toBe(code);
  });

  it("normalizes the accents in a network name", () => {
    expect(read("wifi:\n  name: Cafe\u0301\n  country: FR\n").settings.wifi?.value.name).toBe("Caf\u00E9");
  });

  it("applies the valid settings of a file that also has invalid ones", () => {
    expect(read("name: kitchen sink\ntime-server: pool.ntp.org\n").settings.timeServers?.value).toEqual([
      "pool.ntp.org",
    ]);
    expect(read(`join-token: ${TOKEN}\nname: a_b`).settings.joinToken?.value).toBe(TOKEN);
  });
});
