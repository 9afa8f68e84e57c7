import { describe, expect, it } from "vitest";
import { TEST_APP, TEST_FOLDER } from "../testing/compose.ts";
import { GIB, planOf, refusalsOf, revisionOf, webWith } from "../testing/plans.ts";
import { type ImageFacts, needsOf, readComposeOutput, type UsedPort } from "./index.ts";

const PLAIN = webWith("init: true");
const WIKI = `
services:
  web:
    image: wiki:\${TAG}
    restart: unless-stopped
    ports: ["8080:3000", "127.0.0.1:53:53/udp", "9000"]
    volumes: ["./uploads:/uploads", "/etc/localtime:/etc/localtime:ro", /cache]
    devices: [/dev/gpiomem]
  db:
    image: postgres
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: "\${PASSWORD}" }
    volumes: ["data:/var/lib/postgresql"]
volumes: { data: }
`;
const files = { ".env": "TAG=2.5.300-beta\nPASSWORD=hunter2\n" };
const node = { paths: ["/dev/gpiomem", "/etc/localtime"] };

describe("a plan", () => {
  it("shows images, ports, volumes and devices", () => {
    const { services, refusals, remarks } = planOf(WIKI, { files, node });
    expect([refusals, remarks]).toEqual([[], []]);
    expect(services[1]).toEqual({
      name: "web",
      change: "add",
      image: "wiki:2.5.300-beta",
      ports: [
        { address: "", published: 8080, target: 3000, protocol: "tcp" },
        { address: "127.0.0.1", published: 53, target: 53, protocol: "udp" },
        { address: "", published: null, target: 9000, protocol: "tcp" },
      ],
      volumes: [
        { kind: "folder", source: "./uploads", target: "/uploads", isReadOnly: false },
        { kind: "host", source: "/etc/localtime", target: "/etc/localtime", isReadOnly: true },
        { kind: "volume", source: "", target: "/cache", isReadOnly: false },
      ],
      devices: ["/dev/gpiomem"],
      rootGrants: [],
    });
  });

  it("lists the images and paths to look up", () => {
    const { config } = revisionOf(WIKI, files).resolution;
    expect(config && needsOf({ config, name: TEST_APP, folder: TEST_FOLDER })).toEqual({
      images: ["postgres", "wiki:2.5.300-beta"],
      paths: ["/dev/gpiomem", `${TEST_FOLDER}/uploads`, "/etc/localtime"],
    });
  });

  it("marks only the service that a changed variable affects", () => {
    const previous = revisionOf(WIKI, { ".env": "TAG=2.5.300-beta\nPASSWORD=old\n" });
    expect(planOf(WIKI, { files, previous }).services.map(({ change }) => change)).toEqual([
      "change",
      "keep",
    ]);
  });

  it("marks a service whose mounted file has changed", () => {
    const compose = webWith("volumes: [./conf:/conf]");
    const previous = revisionOf(compose, { "conf/a": "1" });
    expect(planOf(compose, { previous, files: { "conf/a": "2" } }).services[0]?.change).toBe("change");
  });

  it("warns of a removed service's data", () => {
    const { services, remarks } = planOf(PLAIN, { previous: revisionOf(WIKI, files) });
    expect(services[1]).toMatchObject({ name: "db", change: "remove" });
    expect(remarks[0]).toContain("data is no longer mounted");
  });

  it("lists at most 256 ports of a service", () => {
    const ports = Array.from({ length: 300 }, (_, index) => ({
      target: 1_000 + index,
      published: `${1_000 + index}`,
    }));
    const config = JSON.stringify({ services: { web: { image: "nginx", ports } } });
    const previous = { composeFiles: [], files: [], resolution: readComposeOutput({ config, messages: "" }) };
    const plan = planOf("services: { other: { image: nginx } }", { previous });
    expect(plan.services[1]?.ports).toHaveLength(256);
  });
});

describe("ports", () => {
  const using = (port: Partial<UsedPort>) => ({
    node: { ports: [{ address: "0.0.0.0", port: 53, protocol: "udp" as const, app: null, ...port }] },
  });
  const dns = webWith('ports: ["53:53/udp"]');

  it("refuses another app's port", () => {
    expect(refusalsOf(dns, using({ app: "pihole" }))).toContain(
      "port: web needs port 53/udp, which the app pihole uses on pi-a",
    );
  });

  it("says how to free port 53 from systemd-resolved", () => {
    expect(refusalsOf(dns, using({ address: "127.0.0.53" }))).toContain("DNSStubListener=no");
  });

  it.each([
    ["the app's own port", dns, using({ app: TEST_APP })],
    ["the same number with another protocol", dns, using({ protocol: "tcp" })],
    [
      "the same port on another address",
      webWith('ports: ["192.168.1.10:53:53/udp"]'),
      using({ address: "127.0.0.53" }),
    ],
    ["a range with a free port", webWith('ports: ["53-54:53/udp"]'), using({})],
    ["one port for IPv4 and IPv6", webWith('ports: ["0.0.0.0:80:80", "[::]:80:80"]'), {}],
    [
      "ports that the node's network makes void",
      webWith('network_mode: host, ports: ["53:53/udp"]'),
      using({}),
    ],
  ])("accepts %s", (_title, compose, options) => {
    expect(refusalsOf(compose, options)).toBe("");
  });
});

describe("refusals", () => {
  it.each([
    [
      "a port that two services publish",
      webWith('ports: ["80:80"]', '  api: { image: a, ports: ["80:81"] }'),
      "port: web needs port 80/tcp, which api publishes too",
    ],
    ["one port for two replicas", webWith('ports: ["80:80"], scale: 2'), "2 replicas cannot share"],
    [
      "another machine's address",
      webWith('ports: ["10.0.0.5:80:80"]'),
      "10.0.0.5, which is not an address of pi-a",
    ],
    [
      "a port that is not a number",
      webWith("ports: [{ target: 80, published: http }]"),
      "port: web has an invalid port",
    ],
    [
      "a missing device",
      webWith('devices: ["/dev/ttyACM0:/dev/zigbee"]'),
      "device: web needs the device /dev/ttyACM0",
    ],
    [
      "a missing device that is mounted",
      webWith("volumes: [/dev/video0:/dev/video0]"),
      "device: web mounts /dev/video0",
    ],
    [
      "a reservation beyond the available memory",
      webWith("mem_reservation: 2g, scale: 2"),
      "memory: The app needs at least 4 GiB",
    ],
    [
      "a limit beyond all memory",
      webWith("deploy: { resources: { limits: { memory: 8g } } }"),
      "memory: web may use 8 GiB",
    ],
    ["a limit without a unit", webWith("mem_limit: 512"), "Add a unit"],
    [
      "another platform",
      webWith("platform: linux/amd64"),
      "architecture: web asks for the platform linux/amd64",
    ],
    ["a service without an image", "services: { web: { build: . } }", "image: web is built from source"],
    [
      "an image with an empty tag",
      `services: { web: { image: "nginx:\${TAG}" } }`,
      'invalid image name "nginx:"',
    ],
    ["a missing env_file", webWith("env_file: stack.env"), "file: The Compose file needs stack.env"],
    ["an env_file on the node", webWith("env_file: /opt/none/a.env"), "use a relative path"],
    [
      "a mounted file that was not sent",
      webWith("volumes: [./nginx.conf:/etc/nginx.conf]"),
      "mounts ./nginx.conf, which is not among",
    ],
    [
      "a secret that was not sent",
      webWith("secrets: [pw]", "secrets: { pw: { file: ./pw } }"),
      "mounts ./pw, which is not among",
    ],
    ["a path far above the folder", webWith("volumes: [../../../../x:/x]"), "outside the app's folder"],
    ["another app's folder", webWith("volumes: [/var/lib/pi-controller-apps/db:/x]"), "other apps' data"],
    ["a mount with an unset variable", webWith(`volumes: ["\${DATA}/db:/db"]`), ".env does not set DATA"],
    ["a required variable", webWith(`user: "\${UID:?is needed}"`), "required variable UID"],
    ["a misspelled field", webWith("prots: []"), "line 2: Compose has no setting prots in services.web"],
    ["an empty file", "", "empty compose file"],
    ["a file whose services all have profiles", webWith("profiles: [debug]"), "choose a profile"],
    ["a Kubernetes manifest", "apiVersion: v1\nkind: Pod", "looks like a Kubernetes manifest"],
    [
      "a missing external network",
      webWith("networks: [proxy]", "networks: { proxy: { external: true } }"),
      "docker network create proxy",
    ],
    ["a missing container", webWith("network_mode: container:vpn"), "needs the container vpn"],
    [
      "a subnet that covers the LAN",
      webWith("", "networks: { default: { ipam: { config: [subnet: 192.168.0.0/16] } } }"),
      "overlaps 192.168.1.0/24",
    ],
  ])("refuses %s", (_title, compose, expected) => {
    expect(refusalsOf(compose)).toContain(expected);
  });

  it.each([
    [
      "a project of the same name",
      PLAIN,
      { containers: [{ name: "x", project: TEST_APP, app: null }] },
      "name: pi-a already has a Compose project",
    ],
    [
      "a taken container name",
      webWith("container_name: db"),
      { containers: [{ name: "db", project: "shop", app: "shop" }] },
      "the app shop uses",
    ],
    [
      "another app's volume",
      webWith("volumes: [data:/d]", "volumes: { data: { name: pg } }"),
      { foreignVolumes: ["pg"] },
      "name: The volume pg",
    ],
    [
      "a node that is out of memory",
      PLAIN,
      { availableMemoryBytes: 1e7 },
      "memory: The app needs at least 32 MiB",
    ],
    ["a full disk", PLAIN, { freeDiskBytes: 1e8 }, "disk: "],
  ])("refuses %s", (_title, compose, facts, expected) => {
    expect(refusalsOf(compose, { node: facts })).toContain(expected);
  });

  it.each([
    ["a large limit with a small reservation", webWith("mem_limit: 8g, mem_reservation: 100m")],
    ["a missing optional env_file", webWith("env_file: [{ path: a.env, required: false }]")],
    [
      "paths with PWD, HOME and defaults",
      webWith(`volumes: ["\${PWD}/a:/a", "\${HOME}/b:/b", "\${DATA:-./c}:/c"]`),
    ],
    [
      "an unset variable in a disabled service",
      webWith("", `  debug: { image: a, profiles: [x], volumes: ["\${X}/a:/a"] }`),
    ],
    [
      "a macvlan network in the LAN",
      webWith("", "networks: { default: { driver: macvlan, ipam: { config: [subnet: 192.168.1.0/24] } } }"),
    ],
  ])("accepts %s", (_title, compose) => {
    expect(refusalsOf(compose)).toBe("");
  });

  it("refuses an unset variable in a mount that a service inherits", () => {
    const base = `services: { base: { volumes: ["\${DATA}/db:/db"] } }`;
    const compose = webWith("extends: { file: base.yaml, service: base }");
    expect(refusalsOf(compose, { files: { "base.yaml": base } })).toContain("does not set DATA");
  });

  it("accepts a mounted file that is already on the node", () => {
    const paths = [`${TEST_FOLDER}/nginx.conf`];
    expect(refusalsOf(webWith("volumes: [./nginx.conf:/etc/nginx.conf]"), { node: { paths } })).toBe("");
  });
});

describe("images", () => {
  const offering = (facts: ImageFacts) => ({ images: new Map([["nginx", facts]]) });
  const on = (...platforms: string[]) => offering({ platforms, state: "available" });

  it.each([
    [
      "another architecture",
      on("linux/amd64", "unknown/unknown"),
      "architecture: The image nginx is only for linux/amd64, but pi-a is linux/arm64.",
    ],
    ["another system", on("windows/arm64"), "architecture: "],
    [
      "a 64-bit image on a 32-bit Docker",
      { ...on("linux/arm64"), node: { platform: "linux/arm/v7" } },
      "architecture: ",
    ],
    [
      "an unknown image",
      offering({ state: "missing", reason: "manifest unknown" }),
      "image: The image nginx was not found",
    ],
    [
      "an unreachable registry",
      offering({ state: "unreachable", reason: "timeout" }),
      "pictl apps images upload",
    ],
    [
      "an image that does not fit",
      offering({ state: "available", platforms: [], downloadBytes: 7 * GIB }),
      "disk: ",
    ],
  ])("refuses %s", (_title, options, expected) => {
    expect(refusalsOf(PLAIN, options)).toContain(expected);
  });

  it("accepts a variant of the node's architecture", () => {
    expect(planOf(PLAIN, on("linux/arm/v7", "linux/arm64/v8"))).toMatchObject({ refusals: [], remarks: [] });
  });

  it("accepts a 32-bit image with a warning", () => {
    expect(planOf(PLAIN, on("linux/arm/v7"))).toMatchObject({
      refusals: [],
      remarks: [expect.stringContaining("32-bit")],
    });
  });
});

describe("root grants", () => {
  it.each([
    ["privileged: true", ["privileged mode"]],
    ["volumes: [/var/run/docker.sock:/s:ro]", ["Docker's socket"]],
    ["volumes: [/var/run/:/s:ro]", ["Docker's socket"]],
    ["volumes: [/srv/../:/host:ro]", ["the node's whole file system"]],
    ["volumes: [/etc/cron.d:/c, /etc:/e:ro]", ["write access to /etc/cron.d", "the keys in /etc"]],
    ["cap_add: [cap_sys_admin, NET_ADMIN], pid: host", ["the capability SYS_ADMIN", "pid: host"]],
    ["devices: [/dev/mem, /dev/i2c-1]", ["raw access to /dev/mem"]],
    ["security_opt: [seccomp=unconfined, no-new-privileges]", ["security_opt: seccomp=unconfined"]],
    ["volumes: [/etc/localtime:/etc/localtime, /mnt/media:/media, ./etc:/etc]", []],
  ])("finds those of %s", (fields, grants) => {
    expect(planOf(webWith(fields)).services[0]?.rootGrants).toEqual(grants);
  });

  it("checks the host path behind a named volume that is a bind mount", () => {
    const compose = webWith(
      "volumes: [data:/d]",
      "volumes: { data: { driver_opts: { type: none, o: bind, device: /etc } } }",
    );
    expect(planOf(compose).services[0]?.rootGrants).toEqual(["write access to /etc"]);
  });
});

describe("new options for a volume", () => {
  const share = webWith(
    "volumes: [nas:/n]",
    'volumes: { nas: { driver_opts: { type: nfs, device: ":/x" } } }',
  );
  const local = webWith("volumes: [nas:/n]", "volumes: { nas: }");

  it("are refused while the volume exists, because Compose would ignore them", () => {
    expect(refusalsOf(share, { previous: revisionOf(local), node: { volumes: ["wiki_nas"] } })).toContain(
      "existing volume nas",
    );
  });

  it("are accepted once the volume is gone", () => {
    expect(refusalsOf(share, { previous: revisionOf(local) })).toBe("");
  });
});

describe("a mount of /etc/timezone", () => {
  it("is refused only on a node without that file", () => {
    const compose = webWith("volumes: [/etc/timezone:/etc/timezone:ro]");
    expect(refusalsOf(compose)).toBe("");
    expect(refusalsOf(compose, { node: { paths: [] } })).toContain("Remove that line and set TZ");
  });
});

describe("remarks", () => {
  it("warns that the proxy can crash a web service that has no restart policy", () => {
    const web = { service: "other", port: 80, scheme: "http" } as const;
    expect(planOf("services: { other: { image: nginx } }", { web }).remarks.join()).toContain("Caddy");
  });

  it("warns of memory limits only on a node that ignores them", () => {
    const compose = webWith("mem_limit: 8g, mem_reservation: 100m");
    const remarksOf = (canLimitMemory: boolean) =>
      planOf(compose, { node: { canLimitMemory } }).remarks.join();
    expect(remarksOf(false)).toContain("pi-a ignores memory limits");
    expect(remarksOf(true)).not.toContain("ignores");
  });

  it.each([
    ["a home folder", webWith("volumes: [~/data:/d]"), "root's home folder"],
    ["an unset variable", webWith(`user: "\${PUID}"`), "will be empty: PUID"],
    ["a missing restart policy", "services: { other: { image: nginx } }", "does not restart other"],
  ])("warns of %s", (_title, compose, expected) => {
    expect(planOf(compose).remarks.join("\n")).toContain(expected);
  });
});

describe("secrets in a plan", () => {
  it("masks a value wherever the file uses it", () => {
    const compose = webWith(`volumes: ["/mnt/\${TOKEN}:/\${TOKEN}"], devices: ["/dev/\${TOKEN}"]`);
    const plan = planOf(compose, { files: { ".env": "TOKEN=hunter2" } });
    expect(plan.services[0]?.devices).toEqual(["/dev/***"]);
    expect(JSON.stringify(plan)).not.toContain("hunter2");
  });

  it("masks a value in Compose's error", () => {
    expect(refusalsOf(webWith(`ports: ["\${TOKEN}:80"]`), { files: { ".env": "TOKEN=hunter2" } })).toMatch(
      /rejects.*\*\*\*/,
    );
  });

  it.each(['A=1\nPASSWORD="hunter2\n', "A=1\nmy hunter2$!\n"])(
    "does not quote the broken .env %j",
    (text) => {
      const refusals = refusalsOf(PLAIN, { files: { ".env": text } });
      expect(refusals).toContain("NAME=VALUE");
      expect(refusals).not.toContain("hunter2");
    },
  );

  it("warns of a $ in a password without repeating any of it", () => {
    const { remarks } = planOf(webWith("env_file: .env"), { files: { ".env": "PASSWORD=horse$battery" } });
    expect(remarks).toEqual([expect.stringContaining("PASSWORD in .env loses the word after its $")]);
    expect(remarks.join()).not.toMatch(/horse|battery/);
  });

  it("keeps a service's name that equals a password", () => {
    expect(planOf(WIKI.replace("db:", "hunter2:"), { files }).services[0]?.name).toBe("hunter2");
  });
});

describe("the web port", () => {
  it.each([
    ['ports: ["53:53", "53:53/udp", "443:443", "8080:80"]', { port: 80, scheme: "http" }],
    ['ports: ["9443:9443"]', { port: 9443, scheme: "https" }],
    ['ports: ["2283:2283"], expose: [80]', { port: 2283 }],
    ["expose: [3000]", { port: 3000 }],
  ])("is guessed from %s", (fields, expected) => {
    expect(planOf(webWith(fields)).web).toMatchObject(expected);
  });

  it("is taken from the image if the file has none", () => {
    const images = new Map<string, ImageFacts>([
      ["nginx", { state: "present", platforms: [], exposedPorts: [8123] }],
    ]);
    expect(planOf(PLAIN, { images }).web).toMatchObject({ service: "web", port: 8123 });
  });

  it("is never a database's or a broker's", () => {
    expect(planOf(webWith('ports: ["5432:5432", "1883:1883"]')).web).toBeNull();
  });

  it.each(["driver: macvlan", "internal: true"])(
    "is not on a network with %s, which publishes no ports",
    (option) => {
      const compose = webWith("expose: [80], networks: [lan]", `networks: { lan: { ${option} } }`);
      expect(planOf(compose).web).toBeNull();
      expect(refusalsOf(compose, { web: { service: "web", port: 80, scheme: "http" } })).toContain(
        "publishes no ports",
      );
    },
  );

  it("may belong to a service that uses the network of a VPN", () => {
    const compose = webWith('network_mode: "service:vpn"', "  vpn: { image: gluetun }");
    expect(refusalsOf(compose, { web: { service: "web", port: 8080, scheme: "http" } })).toBe("");
  });

  it("must belong to a service of the file", () => {
    expect(refusalsOf(PLAIN, { web: { service: "ui", port: 80, scheme: "http" } })).toContain(
      "The file has web",
    );
  });
});
