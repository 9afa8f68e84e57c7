import { basename, dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { readLeases } from "./leases.ts";

const NOW_S = Date.UTC(2026, 0, 10, 12) / 1_000;
const MAC = "dc:a6:32:00:00:01";
const KEA = "/var/lib/kea/kea-leases4.csv";
const KEA_HEADER =
  "address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state,user_context\n";

const dnsmasq = (host: number, name: string, expiry = NOW_S + 60): string =>
  `${expiry} ${MAC} 10.0.0.${host} ${name} *\n`;
const kea = (host: number, name: string, { lifetime = 3_600, expiry = NOW_S + 60 } = {}): string =>
  `10.0.0.${host},${MAC},,${lifetime},${expiry},1,0,0,${name},0,\n`;
const isc = (host: number, name: string, ends: string): string =>
  `lease 10.0.0.${host} {\n  ends ${ends}\n  binding state active;\n  hardware ethernet ${MAC};\n  client-hostname "${name}";\n}\n`;

/** @param closed a directory that only root may enter */
async function namesIn(files: Readonly<Record<string, string>>, closed?: string, hasHelper = true) {
  const fail = (code: string): Promise<never> => Promise.reject(Object.assign(new Error(code), { code }));
  const { leases, problems } = await readLeases(
    {
      read: async (path) => (dirname(path) === closed ? fail("EACCES") : (files[path] ?? fail("ENOENT"))),
      list: async (directory) =>
        directory === closed
          ? fail("EACCES")
          : Object.keys(files).flatMap((path) => (dirname(path) === directory ? basename(path) : [])),
      async readHotspot(adapter) {
        if (!hasHelper) throw new Error("No root helper");
        return files[`/var/lib/NetworkManager/dnsmasq-${adapter}.leases`] ?? null;
      },
    },
    NOW_S * 1_000,
  );
  return { names: leases.map(({ name }) => name), problems };
}

describe("readLeases", () => {
  it("reads the files of Pi-hole and of NetworkManager's hotspots", async () => {
    const found = await namesIn({
      "/etc/pihole/dhcp.leases": dnsmasq(1, "pi-hole"),
      "/var/lib/NetworkManager/dnsmasq-wlan0.leases": dnsmasq(2, "wireless"),
      "/var/lib/NetworkManager/dnsmasq-eth0.leases": dnsmasq(3, "wired"),
      "/run/nm-dnsmasq-wlan0.pid": "1",
    });
    expect(found).toEqual({ names: ["pi-hole", "wireless", "wired"], problems: [] });
  });

  it("reads a hotspot's leases as root if their directory is unreadable", async () => {
    const files = {
      "/var/lib/NetworkManager/dnsmasq-wlan0.leases": dnsmasq(2, "wireless"),
      "/run/nm-dnsmasq-wlan0.pid": "1",
    };
    expect(await namesIn(files, "/var/lib/NetworkManager")).toEqual({ names: ["wireless"], problems: [] });
  });

  it("reports a missing root helper only while a hotspot runs", async () => {
    const closed = "/var/lib/NetworkManager";
    expect((await namesIn({}, closed, false)).problems).toEqual([]);
    expect((await namesIn({ "/run/nm-dnsmasq-wlan0.pid": "1" }, closed, false)).problems).toEqual([
      `Could not read ${closed}/dnsmasq-wlan0.leases. No root helper`,
    ]);
  });

  it("reports Kea's unreadable directory once", async () => {
    expect((await namesIn({}, dirname(KEA))).problems).toEqual([`Could not read ${KEA} (EACCES)`]);
  });

  it("replays Kea's files from the oldest to the newest", async () => {
    const { names } = await namesIn({
      [`${KEA}.2`]: KEA_HEADER + kea(1, "kept") + kea(2, "old-name") + kea(3, "released"),
      [`${KEA}.1`]: KEA_HEADER + kea(2, "renamed"),
      [KEA]: `${KEA_HEADER}${kea(3, "released", { lifetime: 0 })}10.0.0.1,dc:a6`,
    });
    expect(names).toEqual(["kept", "renamed"]);
  });

  it("prefers the output of Kea's cleanup to its input files", async () => {
    const { names } = await namesIn({
      [`${KEA}.2`]: KEA_HEADER + kea(1, "removed"),
      [`${KEA}.completed`]: KEA_HEADER + kea(2, "merged"),
      [KEA]: KEA_HEADER + kea(3, "new"),
    });
    expect(names).toEqual(["merged", "new"]);
  });

  it("skips expired leases and keeps those that never expire", async () => {
    const { names } = await namesIn({
      "/var/lib/misc/dnsmasq.leases":
        dnsmasq(1, "expired", NOW_S - 1) + dnsmasq(2, "forever", 0) + dnsmasq(3, "duration", 43_200),
      "/var/lib/dhcp/dhcpd.leases": [
        isc(1, "expired", "6 2026/01/10 11:59:59;"),
        isc(2, "dated", "6 2026/01/10 12:00:01;"),
        isc(3, "expired", `epoch ${NOW_S - 1}; # Sat Jan 10 12:59:59 2026`),
        isc(4, "never", "never;"),
      ].join(""),
      [KEA]: KEA_HEADER + kea(1, "expired", { expiry: NOW_S - 1 }),
    });
    expect(names).toEqual(["forever", "duration", "dated", "never"]);
  });
});
