import { basename, dirname } from "node:path";
import { acceptsResetCode, readBootTime } from "@pi-controller/backups/reset-code";
import type { RootAccess } from "@pi-controller/hosts";
import { beforeEach, describe, expect, it } from "vitest";
import { applyCard } from "./apply-card.ts";

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFB";
const TOKEN = `picjoin_${"a".repeat(16)}_${"b".repeat(32)}_${"A".repeat(43)}`;
const CODE = "ABCDE-FGHJK-MNPQR-STVWX";
const OTHER_CODE = "12345-FGHJK-MNPQR-STVWX";
const FILE = "/boot/firmware/pi-controller.yaml";
const ERRORS = "/boot/firmware/pi-controller-errors.txt";
const WIFI = "/etc/NetworkManager/system-connections/pi-controller.nmconnection";
const CONFIG = "/boot/firmware/config.txt";
const STATE = "/var/lib/pi-controller";
/** The file that says why the machine started without protection. */
const PROBLEM = "/run/pi-controller-read-only-root";

/** A fake Pi that keeps its files in memory and records the commands that it runs. */
class FakePi {
  readonly files = new Map([
    ["/etc/hostname", "raspberrypi\n"],
    ["/etc/hosts", "127.0.0.1\tlocalhost\n127.0.1.1\traspberrypi\n"],
    ["/etc/NetworkManager", ""],
    ["/usr/bin/raspi-config", ""],
    ["/proc/uptime", "41.07 80.12\n"],
  ]);
  /** The encoding of the files on the card. */
  encoding: BufferEncoding = "utf8";
  readonly modes = new Map<string, number>();
  readonly commands: string[] = [];
  readonly log: string[] = [];
  readonly failing = new Set<string>();
  /** Keyed by program, or by the whole command. */
  readonly outputs: Record<string, string> = {
    getent: "pi:x:1000:1000:,,,:/home/pi:/usr/sbin/nologin\n",
    systemctl: "starting\n",
  };

  async start(): Promise<void> {
    this.commands.length = 0;
    this.log.length = 0;
    const { files } = this;
    const access: RootAccess = {
      simulated: true,
      run: async (program, args) => {
        const command = [program, ...args].join(" ");
        this.commands.push(command);
        if (program === "shred") files.delete(args.at(-1) ?? "");
        const stdout = this.outputs[command] ?? this.outputs[program] ?? "";
        return { exitCode: this.failing.has(program) ? 1 : 0, stdout, stderr: "it failed" };
      },
      read: async (path) => files.get(path),
      exists: async (path) => files.has(path),
      readPart: async (path) => Buffer.from(files.get(path) ?? ""),
      write: async (path, text, mode) => {
        files.set(path, text);
        this.modes.set(path, mode);
      },
      remove: async (path) => void files.delete(path),
      copyIn: () => Promise.reject(new Error("nothing is copied")),
    };
    const readBytes = async (path: string) => {
      const text = files.get(path);
      return text === undefined ? undefined : Buffer.from(text, this.encoding);
    };
    const listFiles = async (directory: string) =>
      [...files.keys()].filter((path) => dirname(path) === directory).map((path) => basename(path));
    await applyCard({ access, readBytes, listFiles, log: (line) => void this.log.push(line) });
  }
}

describe("the labels on a card", () => {
  it("hands them to the peer once, instead of writing to the card at every boot", async () => {
    const labelled = new FakePi();
    labelled.files.set(FILE, "labels: room=lab");
    await labelled.start();
    expect(labelled.files.get(`${STATE}/labels.json`)).toBe('{"room":"lab"}\n');
    await labelled.start();
    expect(labelled.commands).toEqual([]);
  });
});

describe("applyCard", () => {
  let pi: FakePi;
  beforeEach(() => {
    pi = new FakePi();
  });

  it.each([
    ["reset-code", "green teapot 4711\n", "utf8"],
    ["reset-code.txt", "\uFEFFGreen Teapot 4711\r\n", "utf8"],
    ["reset-code.txt.txt", "\uFEFFgreen teapot 4711 \r\n", "utf16le"],
    // From `echo` in cmd.exe, and with the quotes and full stop that TextEdit substitutes.
    ["reset-code.txt", '"green teapot 4711" \r\n', "utf8"],
    ["reset-code.txt", "\u201Cgreen teapot\u201D 4711. ", "utf8"],
  ] as const)("moves the reset code in %s from the card to the peer", async (name, text, encoding) => {
    pi.encoding = encoding;
    pi.files.set(`/boot/firmware/${name}`, text).set(`/boot/firmware/._${name}`, "of macOS");
    await pi.start();
    expect([pi.log, pi.files.has(`/boot/firmware/${name}`)]).toEqual([[], false]);
    for (const directory of [STATE, "/run/pi-controller"]) {
      const stored = pi.files.get(`${directory}/reset-code`) ?? "";
      expect(acceptsResetCode(stored, "green teapot 4711", await readBootTime())).toBe(true);
    }
  });

  it.each([
    ["reset-code.txt", ""],
    ["reset-code.txt", "1234"],
    ["reset-code.txt", "............"],
    ["reset-code.txt", "a".repeat(201)],
    ["reset-code.txt", "{\\rtf1\\ansi green teapot 4711}"],
    ["Reset Code.rtf", "green teapot 4711"],
  ])("reports the unusable reset code in %s: %j", async (name, text) => {
    pi.files.set(`/boot/firmware/${name}`, text);
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("plain text");
    expect(pi.files.has(`${STATE}/reset-code`)).toBe(false);
  });

  it("applies the settings once, and removes secrets from the card", async () => {
    pi.files.set(
      FILE,
      `name: kitchen\njoin-token: ${TOKEN}\nwifi:\n  name: Home\n  password: my password\n  country: DE\ntime-server: 10.0.0.1\nssh-key: ${KEY}\n`,
    );
    await pi.start();
    expect(pi.log).toEqual([]);
    expect(pi.files.get("/etc/hostname")).toBe("kitchen\n");
    expect(pi.files.get("/etc/hosts")).toBe("127.0.0.1\tlocalhost\n127.0.1.1\tkitchen\n");
    expect(pi.files.get(`${STATE}/join-token`)).toBe(`${TOKEN}\n`);
    expect(pi.modes.get(`${STATE}/join-token`)).toBe(0o600);
    // The key for this network name and password, computed with Python's hashlib.
    expect(pi.files.get(WIFI)).toContain(
      "psk=e1cd0f9a750852e2a239fda8e18c098fe111f10e4318c173dc32cd78d352ae70\n",
    );
    expect(pi.files.get(WIFI)).toContain("ssid=72;111;109;101;\n");
    expect(pi.modes.get(WIFI)).toBe(0o600);
    expect(pi.files.get("/etc/systemd/timesyncd.conf.d/pi-controller.conf")).toBe("[Time]\nNTP=10.0.0.1\n");
    expect(pi.files.get("/etc/ssh/pi-controller-keys/1000")).toBe(`${KEY}\n`);
    expect(pi.commands).toContain("raspi-config nonint do_wifi_country DE");
    expect(pi.commands).toContain("usermod --shell /bin/bash pi");
    expect(pi.commands.join("\n")).not.toMatch(/my password|picjoin/);
    expect(pi.files.get(FILE)).toBe(
      `name: kitchen\njoin-token: taken\nwifi:\n  name: Home\n  password: taken\n  country: DE\ntime-server: 10.0.0.1\nssh-key: ${KEY}\n`.replaceAll(
        "\n",
        "\r\n",
      ),
    );

    const before = new Map(pi.files);
    pi.files.set("/proc/cmdline", "quiet cfg80211.ieee80211_regdom=DE");
    await pi.start();
    pi.files.delete("/proc/cmdline");
    expect(pi.log).toEqual([]);
    expect(pi.files).toEqual(before);
    expect(pi.commands.filter((command) => !/^(getent|usermod|nmcli radio)/.test(command))).toEqual([]);
  });

  it("lists invalid lines in an errors file until they are fixed", async () => {
    pi.files.set(FILE, "name: kitchen sink\nwifi:\n  name: Home\n  country: DE\n");
    pi.failing.add("raspi-config");
    await pi.start();
    const text = pi.files.get(ERRORS) ?? "";
    expect(text).toMatch(/^pi-controller\.yaml, line 1: name: expected letters.*\r\n/);
    expect(text).toContain("pi-controller.yaml, line 3: wifi could not be set: raspi-config nonint failed");
    expect(pi.log).toHaveLength(2);
    expect(pi.files.get("/etc/hostname")).toBe("raspberrypi\n");
    for (const mended of ["name: kitchen\n", undefined]) {
      pi.files.set(ERRORS, text);
      pi.files.delete(FILE);
      if (mended !== undefined) pi.files.set(FILE, mended);
      await pi.start();
      expect(pi.files.has(ERRORS)).toBe(false);
    }
  });

  it("reads and changes only the first line of cmdline.txt", async () => {
    const commandLine = "/boot/firmware/cmdline.txt";
    pi.files.set("/usr/lib/pi-controller/read-only-root.sh", "#!/bin/sh\n");
    pi.files.set(commandLine, "rootwait\r\ninit=/unused\r\n");
    pi.files.set(FILE, "read-only-root: yes\n");
    await pi.start();
    expect(pi.files.get(commandLine)).toBe(
      "rootwait init=/usr/lib/pi-controller-read-only-root/init\r\ninit=/unused\r\n",
    );
    pi.files.set(FILE, "read-only-root: no\n");
    await pi.start();
    expect(pi.files.get(commandLine)).toBe("rootwait\r\ninit=/unused\r\n");
  });

  it("turns the read-only root on and off from the next boot", async () => {
    const commandLine = "/boot/firmware/cmdline.txt";
    const copy = "/usr/lib/pi-controller-read-only-root/init";
    pi.files.set(FILE, "read-only-root: yes\n");
    pi.files.set("/usr/lib/pi-controller/read-only-root.sh", "#!/bin/sh\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain(
      "line 1: read-only-root could not be set: cmdline.txt was not found",
    );
    pi.files.set(commandLine, "console=tty1 init=/firstboot\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("already sets another init program");
    pi.files.set(commandLine, "console=tty1 rootwait\n");
    await pi.start();
    expect(pi.log).toEqual([]);
    expect([pi.files.get(copy), pi.modes.get(copy)]).toEqual(["#!/bin/sh\n", 0o755]);
    expect(pi.files.get(commandLine)).toBe(`console=tty1 rootwait init=${copy}\n`);
    const restarts = () => pi.commands.filter((command) => command.endsWith("systemctl reboot")).length;
    expect(restarts()).toBe(1);

    pi.files.set(FILE, "read-only-root: no\n");
    await pi.start();
    expect(pi.files.get(commandLine)).toBe("console=tty1 rootwait\n");
    expect(restarts()).toBe(0);
    pi.files.set(FILE, "read-only-root: yes\n");
    await pi.start();

    pi.files.set("/.pi-controller/data/whole", "");
    await pi.start();
    expect([pi.log, restarts()]).toEqual([[], 0]);
    const writable = "/.pi-controller/data/writable";
    pi.files.set(FILE, "read-only-root: no\n");
    await pi.start();
    expect([pi.files.has(writable), restarts()]).toEqual([true, 1]);
    await pi.start();
    expect(restarts()).toBe(0);
    pi.files.set(FILE, "read-only-root: yes\n");
    await pi.start();
    expect([pi.files.has(writable), restarts()]).toEqual([false, 1]);

    pi.files.delete("/.pi-controller/data/whole");
    pi.files.set(PROBLEM, "the card is too small, or too full\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("could not be set: the card is too small, or too full");
    // It is not retried once the setting is turned off.
    pi.files.set(FILE, "read-only-root: no\n");
    await pi.start();
    expect([pi.log, pi.files.get(commandLine), restarts()]).toEqual([[], "console=tty1 rootwait\n", 0]);
  });

  it("reports a damaged data partition, and keeps the init script that looks for it", async () => {
    const commandLine = "rootwait init=/usr/lib/pi-controller-read-only-root/init\n";
    pi.files.set("/boot/firmware/cmdline.txt", commandLine);
    pi.files.set(PROBLEM, "the data partition is damaged\n");
    pi.outputs["blkid --label pi-data"] = "/dev/mmcblk0p3\n";
    pi.outputs["blkid --probe --match-tag PART_ENTRY_TYPE --output value /dev/mmcblk0p3"] = "0x83\n";
    for (const choice of ["yes", "no"]) {
      pi.files.set(FILE, `read-only-root: ${choice}\nsecond-system: no\n`);
      await pi.start();
      expect(pi.log).toEqual([expect.stringContaining("could not be set: the data partition is damaged")]);
      expect(pi.files.get("/boot/firmware/cmdline.txt")).toBe(commandLine);
    }
  });

  it("makes room for a second system together with the data partition", async () => {
    const mark = "/usr/lib/pi-controller-read-only-root/two-systems";
    pi.files.set("/usr/lib/pi-controller/read-only-root.sh", "#!/bin/sh\n");
    pi.files.set("/boot/firmware/cmdline.txt", "rootwait\n");
    pi.files.set(FILE, "second-system: yes\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain(
      "line 1: second-system could not be set: it also requires `read-only-root",
    );
    pi.files.set(FILE, "second-system: yes\nread-only-root: yes\n");
    await pi.start();
    expect([pi.log, pi.files.has(mark)]).toEqual([[], true]);

    pi.files.set("/.pi-controller/data/whole", "");
    await pi.start();
    expect(pi.log).toEqual([]);
    pi.files.delete(mark);
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("write the image to the card again");
  });

  it("protects a card with one system when it is too small for two", async () => {
    const mark = "/usr/lib/pi-controller-read-only-root/two-systems";
    pi.files.set("/usr/lib/pi-controller/read-only-root.sh", "#!/bin/sh\n");
    pi.files.set("/boot/firmware/cmdline.txt", "rootwait\n");
    pi.files.set(FILE, "second-system: yes\nread-only-root: yes\n");
    await pi.start();
    pi.files.set(PROBLEM, "the card is too small, or too full\n");
    await pi.start();
    expect(pi.log).toEqual([expect.stringContaining("the card is too small")]);
    pi.files.set(FILE, "second-system: no\nread-only-root: yes\n");
    await pi.start();
    expect([pi.log, pi.files.has(mark), pi.files.has(PROBLEM)]).toEqual([[], false, false]);
    expect(pi.commands.filter((command) => command.endsWith("systemctl reboot"))).toHaveLength(1);
  });

  it("turns the Wi-Fi radio on even if Imager has set the country, and reports a failure", async () => {
    pi.files.set("/proc/cmdline", "quiet cfg80211.ieee80211_regdom=DE");
    pi.files.set(FILE, "wifi:\n  name: Home\n  password: my password\n  country: DE\n");
    await pi.start();
    expect(pi.commands).toContain("nmcli radio wifi on");
    expect(pi.files.get(WIFI)).toContain("autoconnect-retries=0\n");
    pi.failing.add("nmcli");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("wifi could not be set: nmcli radio failed");
  });

  it("enables interfaces, and reboots only if something changed", async () => {
    pi.files.set(CONFIG, "dtparam=audio=on\n");
    pi.files.set(FILE, "i2c:yes\nspi: no\n1-wire: on\nuart: maybe\n");
    await pi.start();
    expect(pi.log).toEqual(["pi-controller.yaml, line 4: uart: expected yes or no"]);
    expect(pi.files.get(CONFIG)?.match(/^dt.*/gm)).toEqual([
      "dtparam=audio=on",
      "dtparam=i2c_arm=on",
      "dtoverlay=w1-gpio",
    ]);
    expect(pi.commands.at(-1)).toMatch(/JobTimeoutSec=.*JobTimeoutAction=reboot systemctl reboot$/);
    await pi.start();
    expect(pi.commands).toEqual([]);
  });

  it.each([
    ["has been starting for hours", () => pi.files.set("/proc/uptime", "79200.00 1.00\n")],
    [
      "already runs its peer",
      () => Object.assign(pi.outputs, { "systemctl is-active pi-controller.service": "active\n" }),
    ],
  ])("does not reboot a machine that %s", async (_state, arrange) => {
    pi.files.set(CONFIG, "");
    pi.files.set(FILE, "spi: yes\n");
    arrange();
    await pi.start();
    expect(pi.files.get(CONFIG)).toContain("dtparam=spi=on");
    expect(pi.commands.join()).not.toContain("reboot");
  });

  it("asks for the password again when the network name changes", async () => {
    const wifi = (name: string) => `wifi:\n  name: ${name}\n  password: taken\n  country: DE\n`;
    pi.files.set(FILE, wifi("Home").replace("taken", "my password"));
    await pi.start();
    pi.files.set(FILE, wifi("Office"));
    const before = pi.files.get(WIFI);
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain("has no saved password for this network");
    expect(pi.files.get(WIFI)).toBe(before);
  });

  it.each([
    ["pi-controller.txt", "pi-controller.yaml"],
    ["pi_controller.yaml", "pi-controller.yaml"],
    ["PiControler.yml", "pi-controller.yaml"],
    ["pi-controller (1).yaml", "pi-controller.yaml"],
    ["pi-controller.yaml.rtf", "pi-controller.yaml"],
    ["settings.yaml", "pi-controller.yaml"],
    ["setup_code.txt", "setup-code.txt"],
    ["join token.rtf", "join-token.txt"],
  ])("reports the correct name for %s, and does not apply it", async (name, expected) => {
    pi.files.set(`/boot/firmware/${name}`, "name: kitchen\ntime-server: 10.0.0.1\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain(
      `${name} was not read: save it as plain text, with the name ${expected}`,
    );
    expect(pi.files.get("/etc/hostname")).toBe("raspberrypi\n");
  });

  it("reports a second settings file, but not leftovers or other programs' files", async () => {
    pi.files.set(FILE, "name: kitchen\n");
    for (const name of [
      "._pi-controller.yaml",
      "pi-controller.yaml.bak",
      "pi-controller_1.0_arm64.deb",
      "other.yaml",
    ]) {
      pi.files.set(`/boot/firmware/${name}`, "name: other\n");
    }
    await pi.start();
    expect(pi.log).toEqual([]);
    pi.files.set(`${FILE}.txt`, "name: garage\n");
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain(`pi-controller.yaml.txt was not read: only ${FILE} is`);
    expect(pi.files.get("/etc/hostname")).toBe("kitchen\n");
  });

  it("does not report the copy on the second system's boot partition", async () => {
    for (const path of [FILE, "/boot/card/pi-controller.yaml"]) pi.files.set(path, "name: kitchen\n");
    await pi.start();
    expect(pi.log).toEqual([]);
  });

  it("keeps the next line when it removes a password written as a block", async () => {
    pi.files.set(FILE, "wifi:\n  name: Home\n  password: >-\n    my password\n  country: DE\n");
    await pi.start();
    expect(pi.files.get(FILE)).toBe("wifi:\r\n  name: Home\r\n  password: taken\r\n  country: DE\r\n");
  });

  it.each([
    ["setup-code", `${CODE}\n`, "utf8"],
    ["setup-code.txt", `\uFEFF${CODE.toLowerCase()}\r\n`, "utf8"],
    ["setup-code.txt.txt", `\uFEFF${CODE}\r\n`, "utf16le"],
    ["join-token.txt", `\uFEFF# For the shed\r\n"${TOKEN}"\r\n`, "utf16le"],
    ["join-token", `${TOKEN.slice(0, 60)}\r\n${TOKEN.slice(60)}`, "utf8"],
  ] as const)("removes the secret in %s from the card (case %#)", async (name, text, encoding) => {
    pi.encoding = encoding;
    pi.files.set(`/boot/${name}`, text);
    await pi.start();
    const [secret, value] = name.startsWith("setup") ? ["setup-code", CODE] : ["join-token", TOKEN];
    expect(pi.files.get(`${STATE}/${secret}`)).toBe(`${value}\n`);
    expect([...pi.files.keys()].filter((path) => path.startsWith("/boot/"))).toEqual([]);
  });

  it.each([
    ["setup-code", ""],
    ["setup-code", CODE.slice(0, -1)],
    ["setup-code", TOKEN],
    ["join-token", TOKEN.slice(0, -1)],
  ])("reports a %s file that contains %j, and changes nothing", async (secret, text) => {
    pi.files.set(`${STATE}/${secret}`, "earlier");
    pi.files.set(`/boot/firmware/${secret}.txt`, text);
    await pi.start();
    expect(pi.files.get(ERRORS)).toContain(`${secret}.txt: ${secret}: expected`);
    expect(pi.files.get(ERRORS)).not.toMatch(/ABCDE|aaaa/);
    expect(pi.files.get(`${STATE}/${secret}`)).toBe("earlier");
    expect(pi.files.get(`/boot/firmware/${secret}.txt`)).toBe(text);
  });

  it.each([
    [FILE, `setup-code: ${OTHER_CODE}\n`, "pi-controller.yaml, line 1"],
    ["/boot/firmware/setup-code.txt.txt", OTHER_CODE, "setup-code.txt.txt"],
  ])(
    "reports a conflicting set-up code in %s at every boot, until one is removed",
    async (path, text, where) => {
      pi.files.set("/boot/firmware/setup-code.txt", CODE);
      pi.files.set(path, text);
      for (let boot = 0; boot < 2; boot++) {
        await pi.start();
        expect(pi.files.get(`${STATE}/setup-code`)).toBe(`${CODE}\n`);
        expect(pi.files.get(ERRORS)).toContain(
          `${where}: setup-code was not used, because the file setup-code.txt has`,
        );
      }
      pi.files.delete("/boot/firmware/setup-code.txt");
      await pi.start();
      expect(pi.files.get(`${STATE}/setup-code`)).toBe(`${OTHER_CODE}\n`);
      expect(pi.files.has(ERRORS)).toBe(false);
    },
  );

  it("removes a join token from both files on the card", async () => {
    pi.files.set("/boot/firmware/join-token", TOKEN);
    pi.files.set(FILE, `join-token: ${TOKEN}\n`);
    await pi.start();
    expect(pi.log).toEqual([]);
    expect([...pi.files].filter(([, text]) => text.includes(TOKEN)).map(([path]) => path)).toEqual([
      `${STATE}/join-token`,
    ]);
  });
});
