import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { manifests } from "@pi-controller/catalog/manifests";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { changedSettings, loadConfig, printConfig, settingsOf } from "./config.ts";
import { helpText } from "./help.ts";
import { logLevelSetting } from "./log-levels.ts";
import { settingDefinitions } from "./settings.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-config-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

function file(content: string): string {
  const path = join(directory, "config.yaml");
  writeFileSync(path, content);
  return path;
}

describe("loadConfig", () => {
  it("has a default for everything", async () => {
    const config = await loadConfig({ argv: [], env: {} });
    expect(config).toMatchObject({ port: 8080, meshPort: 4101, listen: ["0.0.0.0"], mdns: true, join: [] });
  });

  it("prefers flags to the environment, and the environment to the file", async () => {
    const path = file("port: 1\nmesh-port: 2\nname: from-file\n");
    const env = { PI_CONTROLLER_CONFIG: path, PI_CONTROLLER_PORT: "11", PI_CONTROLLER_MESH_PORT: "12" };
    const config = await loadConfig({ argv: ["--port", "21"], env });
    expect(config).toMatchObject({ port: 21, meshPort: 12, name: "from-file" });
  });

  it("accepts lists as repeated flags, comma-separated values and YAML", async () => {
    const flags = await loadConfig({ argv: ["--join", "pi-a", "--join=pi-b:4101"], env: {} });
    expect(flags.join).toEqual(["pi-a", "pi-b:4101"]);
    const environment = await loadConfig({
      argv: [],
      env: { PI_CONTROLLER_JOIN: "pi-a,/ip4/10.0.0.1/tcp/1" },
    });
    expect(environment.join).toEqual(["pi-a", "/ip4/10.0.0.1/tcp/1"]);
    const yaml = await loadConfig({ argv: ["--config", file("join: [pi-c]\n")], env: {} });
    expect(yaml.join).toEqual(["pi-c"]);
    const single = await loadConfig({ argv: ["--config", file("join: pi-c\n")], env: {} });
    expect(single.join).toEqual(["pi-c"]);
  });

  it("sets boolean settings", async () => {
    expect((await loadConfig({ argv: ["--no-mdns", "--recover"], env: {} })).mdns).toBe(false);
    expect((await loadConfig({ argv: [], env: { PI_CONTROLLER_MDNS: "false" } })).mdns).toBe(false);
  });

  it.each([
    ["mdns: yes\nhsts: Off\nrecover: 1\n", { mdns: true, hsts: false, recover: true }],
    ["mdns: no\n", { mdns: false }],
    ["no-mdns: true\nno-hsts: no\n", { mdns: false, hsts: true }],
    ["join: pi-a, pi-b:4101\nlisten: 127.0.0.1\n", { join: ["pi-a", "pi-b:4101"], listen: ["127.0.0.1"] }],
    ["join:\n\t- pi-a\n\t- pi-b\nport:\t81\n", { join: ["pi-a", "pi-b"], port: 81 }],
    ["\uFEFF# mine\r\nport: “81” # the page\r\n", { port: 81 }],
    ["port:\u00A081\rmesh_port: 82\r--Name: pi-a", { port: 81, meshPort: 82, name: "pi-a" }],
    ["oidc-client-id: 12345678901234567890\n", { oidcClientId: "12345678901234567890" }],
    ["data-dir: ~/pi\n", { dataDir: join(homedir(), "pi") }],
    ["port:81\nmeshPort: 82 #2nd\njoin:\n  pi-b:4101\n", { port: 81, meshPort: 82, join: ["pi-b:4101"] }],
    ["oidc-label: 'Office #2'\ndata-dir: /srv/pi #ssd\n", { oidcLabel: "Office #2", dataDir: "/srv/pi" }],
    ["tls-cert: ~/pi.pem\n", { tlsCert: [join(homedir(), "pi.pem")], tlsKey: [] }],
    ["name: &unused roof\n", { name: "roof" }],
    ["", { port: 8080 }],
    ["\r\n# port: 1\r\n", { port: 8080 }],
  ])("accepts the loosely formatted file %j", async (content, expected) => {
    for (const encoding of ["utf8", "utf16le"] as const) {
      const path = file("");
      writeFileSync(path, content.replace(/^\uFEFF?/, "\uFEFF"), encoding);
      expect(await loadConfig({ argv: ["--config", path], env: {} })).toMatchObject(expected);
    }
  });

  it("names the line of a value in Windows-1252", async () => {
    const path = file("");
    writeFileSync(path, "port: 80\noidc-label: B\xFCro\n", "latin1");
    await expect(loadConfig({ argv: ["--config", path], env: {} })).rejects.toThrow(
      "line 2: is not in UTF-8",
    );
  });

  it("ignores the encoding of a comment", async () => {
    const path = file("");
    writeFileSync(path, "port: 80 # B\xFCro\n", "latin1");
    expect((await loadConfig({ argv: ["--config", path], env: {} })).port).toBe(80);
  });

  it.each([
    ["port: ~\n", "has no value"],
    ["allow-from:\n", "has no value"],
    ['allow-from: ","\n', "must be networks"],
    ["port=81\n", "key: value"],
    ["port: 81\nPORT: 82\n", "is set twice"],
    ["oidc-label: Office #2\n", "single quotes"],
    ["oidc-client-id: !abc def\n", "single quotes"],
    ["mdns: maybe\n", "must be true or false"],
    ["no-mdns: maybe\n", "must be true or false"],
    ["no-mdns:\n", "must be true or false"],
    ["mdns: yes\nno-mdns: yes\n", "is set twice"],
  ])("rejects the invalid file %j with the reason", async (content, message) => {
    await expect(loadConfig({ argv: ["--config", file(content)], env: {} })).rejects.toThrow(message);
  });

  it("accepts loosely formatted flags and environment variables", async () => {
    const env = { PI_CONTROLLER_HSTS: "yes\r", PI_CONTROLLER_PORT: '"81"', PI_CONTROLLER_ALLOW_FROM: "" };
    const argv = ["--mdns=off", "--join", "pi-a, pi-b", "--data-dir=~/pi"];
    expect(await loadConfig({ argv, env })).toMatchObject({
      hsts: true,
      port: 81,
      allowFrom: [],
      mdns: false,
      join: ["pi-a", "pi-b"],
      dataDir: join(homedir(), "pi"),
    });
    await expect(loadConfig({ argv: ["--no-mdns=no"], env: {} })).rejects.toThrow("takes no value");
  });

  it("keeps using an untrimmed data directory from the first release", async () => {
    const typed = `${directory}/data `;
    const dataDir = async () =>
      (await loadConfig({ argv: [], env: { PI_CONTROLLER_DATA_DIR: typed } })).dataDir;
    expect(await dataDir()).toBe(typed.trim());
    // The second path has the data of a node that was set up more recently.
    for (const place of [typed, typed.trim()]) {
      mkdirSync(place);
      writeFileSync(join(place, "identity.key"), "");
      expect(await dataDir()).toBe(place);
    }
  });

  it("reports all problems at once, with their sources", async () => {
    const path = file("ports: 1\nname: Not A Name\n");
    const argv = ["--config", path, "--port", "99999", "--prot=1", "stray", "--mesh-port"];
    const failure = loadConfig({ argv, env: { PI_CONTROLLER_BOARD: "pi-9", PI_CONTROLLER_TYPO: "1" } });
    await expect(failure).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    const fields = await failure.catch((error: { details: { fields: { field: string }[] } }) =>
      error.details.fields.map(({ field }) => field),
    );
    expect(new Set(fields as string[])).toEqual(
      new Set([
        "--port",
        "--prot",
        "stray",
        "--mesh-port",
        `ports (in ${path})`,
        `name (in ${path})`,
        "PI_CONTROLLER_BOARD",
        "PI_CONTROLLER_TYPO",
      ]),
    );
  });

  it.each(["--print-config=x", "--help=x", "--version=x"])(
    "rejects a value for a flag that takes none: %s",
    async (flag) => {
      await expect(loadConfig({ argv: [flag], env: {} })).rejects.toThrow("takes no value");
    },
  );

  it("reports a config file that is missing or is not valid YAML", async () => {
    await expect(loadConfig({ argv: ["--config", join(directory, "none")], env: {} })).rejects.toThrow(
      "ENOENT",
    );
    await expect(loadConfig({ argv: ["--config", file("a: [")], env: {} })).rejects.toThrow("config.yaml");
    await expect(loadConfig({ argv: ["--config", file("- a\n")], env: {} })).rejects.toThrow("key: value");
  });

  it("validates networks and host names", async () => {
    const argv = [
      "--allow-from",
      "192.168.1.0/24",
      "--allow-from",
      "fd00::/8",
      "--host-name",
      "pi.example.org",
    ];
    expect(await loadConfig({ argv, env: {} })).toMatchObject({
      allowFrom: ["192.168.1.0/24", "fd00::/8"],
      hostName: ["pi.example.org"],
    });
    await expect(loadConfig({ argv: ["--allow-from", "192.168.1.0/33"], env: {} })).rejects.toThrow(
      "--allow-from: must be networks",
    );
    await expect(loadConfig({ argv: ["--host-name", "a b"], env: {} })).rejects.toThrow(
      "--host-name: must be host names",
    );
  });

  it("reports cross-setting errors together with errors in single settings", async () => {
    const argv = ["--oidc-issuer", "https://login.example.org", "--port", "x"];
    await expect(loadConfig({ argv, env: {} })).rejects.toThrow(
      /--port: must be a port[^]*oidc-client-id: is required with oidc-issuer/,
    );
  });

  it.each([
    ["an empty port", ["--port", ""], "--port: must be a port"],
    ["a port that is not decimal", ["--port", "0x50"], "--port: must be a port"],
    ["a log level for an unknown component", ["--log-level", "info,msh=debug"], "documents"],
    ["a join address with an invalid port", ["--join", "pi-a:99999"], "--join: must be"],
    ["a key without a certificate", ["--tls-key", "a.key"], "tls-key: must name one file for each tls-cert"],
    ["too few keys", ["--tls-cert", "a.crt,b.crt", "--tls-key", "a.key"], "there are 1 for 2"],
    ["--config without a file", ["--config"], "--config: needs a value"],
    ["the negation of a flag that is not boolean", ["--no-port"], "--no-port: unknown flag"],
  ])("rejects %s", async (_what, argv, message) => {
    await expect(loadConfig({ argv, env: {} })).rejects.toThrow(message);
  });

  it("accepts IPv6 addresses for --join, with or without a port", async () => {
    const join = ["fe80::1:2", "[::1]:4101", "::1", "[::1]", "pi-a:65535"];
    expect((await loadConfig({ argv: join.map((peer) => `--join=${peer}`), env: {} })).join).toEqual(join);
  });

  it.each([
    [["--listen", "[::]:8443"], { listen: ["::"], port: 8443 }],
    [["--listen", "[::1]", "--listen", "127.0.0.1"], { listen: ["::1", "127.0.0.1"], port: 8080 }],
    [["--listen=0.0.0.0:81,[::]:81", "--port", "81"], { listen: ["0.0.0.0", "::"], port: 81 }],
    [["--pigpiod", "[::1]:8888"], { pigpiod: "[::1]:8888" }],
  ])("accepts IPv6 addresses in brackets, with a port: %j", async (argv, expected) => {
    expect(await loadConfig({ argv, env: {} })).toMatchObject(expected);
  });

  it("takes the port from the listen list in the file", async () => {
    const argv = ["--config", file("listen:\n  - '[fd00::1]:82'\n  - 127.0.0.1\n")];
    expect(await loadConfig({ argv, env: {} })).toMatchObject({ listen: ["fd00::1", "127.0.0.1"], port: 82 });
  });

  it.each([
    [["--listen", "[::]:81", "--listen", "0.0.0.0:82"], "--listen: must use the same port"],
    [["--listen", "[::]:81", "--port", "82"], "--listen: must use the same port"],
    [["--listen", "[::]:99999"], "--listen: must be a port"],
    [["--listen", "[pi]:81"], "--listen: must be IP addresses"],
  ])("rejects %j", async (argv, message) => {
    await expect(loadConfig({ argv, env: {} })).rejects.toThrow(message);
  });

  it("rejects true and null as ports in a file", async () => {
    const argv = ["--config", file("port: true\nmesh-port: null\n")];
    await expect(loadConfig({ argv, env: {} })).rejects.toThrow(/port[^]*mesh-port/);
  });

  it("returns a frozen object", async () => {
    expect(Object.isFrozen(await loadConfig({ argv: [], env: {} }))).toBe(true);
  });
});

describe("printConfig", () => {
  it("prints what loadConfig reads back", async () => {
    const config = await loadConfig({
      argv: ["--name", "pi-a", "--join", "pi-b", "--ui-dir", "/ui"],
      env: {},
    });
    const again = await loadConfig({ argv: ["--config", file(printConfig(config))], env: {} });
    expect(again).toEqual(config);
  });

  it("prints what loadConfig reads back when nothing was set", async () => {
    const config = await loadConfig({ argv: [], env: {} });
    expect(await loadConfig({ argv: ["--config", file(printConfig(config))], env: {} })).toEqual(config);
  });

  it("masks secrets", () => {
    const secret = { ...logLevelSetting, key: "pass-word", secret: true };
    expect(printConfig({ passWord: "swordfish" }, [secret])).toBe("pass-word: ********\n");
  });
});

describe("changedSettings", () => {
  const changedBy = async (argv: string[], env = {}) => changedSettings(await loadConfig({ argv, env }));

  it("has the settings of the file, the environment and the flags, as the file takes them", async () => {
    const argv = ["--config", file("allow-from: [10.0.0.0/8]\n"), "--no-mdns"];
    expect(await changedBy(argv, { PI_CONTROLLER_PORT: "8443" })).toEqual({
      port: "8443",
      "allow-from": '["10.0.0.0/8"]',
      mdns: "false",
    });
  });

  it("leaves out defaults, and what belongs to the card", async () => {
    expect(await changedBy(["--port", "8080", "--data-dir", directory, "--recover"])).toEqual({});
  });

  it.each([
    ["prometheus-url", "https://metrics.example.org"],
    ["k3s-download-url", "https://ada:swordfish@mirror.example.org"],
    ["k3s-channels-url", "https://mirror.example.org/channels?token=swordfish"],
  ])("only names %s if it is %s", async (key, url) => {
    expect(await changedBy([`--${key}`, url])).toEqual({ [key]: null });
  });
});

describe("settingsOf", () => {
  it("gives a feature the settings of its manifest, and no others", async () => {
    const config = await loadConfig({
      argv: ["--gpio-chip", "gpiochip4"],
      env: { PI_CONTROLLER_GPIO_DRIVER: "gpiod" },
    });
    expect(settingsOf(manifests.pins, config)).toEqual({
      gpioChip: "gpiochip4",
      gpioDriver: "gpiod",
      pigpiod: "127.0.0.1:8888",
    });
  });
});

describe("log levels", () => {
  it.each(Object.values(manifests))("can be set for the feature $name", ({ name }) => {
    expect(logLevelSetting.schema.safeParse(`info,${name}=debug`).success).toBe(true);
  });
});

describe("helpText", () => {
  it("mentions every setting", () => {
    for (const { key } of settingDefinitions) expect(helpText()).toContain(`--${key}`);
  });
});
