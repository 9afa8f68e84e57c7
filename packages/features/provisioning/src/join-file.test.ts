import { fileURLToPath } from "node:url";
import { expect, it, vi } from "vitest";
import { type JoinFileParts, makeJoinFile } from "./join-file.ts";

const TEMPLATE = fileURLToPath(
  new URL("../../../../packaging/files/usr/lib/pi-controller/join-file.sh", import.meta.url),
);
const REQUEST = { expiresInHours: 24, uses: 3, password: "secret" };

function node(name: string, state: "alive" | "dead", ...apiUrls: string[]): JoinFileParts["nodes"][number] {
  return { name, apiUrls, self: name === "own", membership: { state } };
}

function parts(...others: JoinFileParts["nodes"]) {
  return {
    clock: { now: () => 5_000 },
    nodes: [...others, node("own", "alive", "https://10.0.0.1:8080")],
    page: () => ({ url: "https://10.0.0.1:8080", publicKey: "" }),
    rootCertificate: "ROOT\nCERTIFICATE\n",
    createToken: vi.fn(async () => ({ token: "picjoin_new" })),
  };
}

async function originsWith(...others: JoinFileParts["nodes"]): Promise<string[] | undefined> {
  const text = await makeJoinFile(parts(...others), REQUEST, TEMPLATE);
  return /^origins='(.*)'$/m.exec(text)?.[1]?.split(" ");
}

it("makes a boot hook with the token, the root certificate and the time", async () => {
  const text = await makeJoinFile(parts(), REQUEST, TEMPLATE);
  expect(text).toMatch(/^#cloud-boothook\n#!\/bin\/sh\n/);
  for (const line of ["token='picjoin_new'", "root_certificate='ROOT\nCERTIFICATE'", "made='5'"]) {
    expect(text).toContain(`\n${line}\n`);
  }
});

it("lists this node, live nodes and dead ones, by address and then by name", async () => {
  const off = node("off", "dead", "https://[fd00::2]:8080");
  const on = node("on", "alive", "https://[fd00::3]:443", "https://10.0.0.3:443");
  expect(await originsWith(off, on)).toEqual([
    ...["https://10.0.0.1:8080", "https://10.0.0.3:443", "https://[fd00::2]:8080"],
    ...["https://own.local:8080", "https://on.local:443", "https://off.local:8080"],
  ]);
});

it("takes nothing but IP addresses from what a node announces", async () => {
  const odd = node("odd", "alive", "https://example.org", "https://a;b", "http://127.0.0.1:8080", "' *");
  expect(await originsWith(odd)).toEqual(["https://10.0.0.1:8080", "https://own.local:8080"]);
});

it("creates no token on a node without the Debian package", async () => {
  const given = parts();
  await expect(makeJoinFile(given, REQUEST, `${TEMPLATE}.missing`)).rejects.toThrow("Debian package");
  expect(given.createToken).not.toHaveBeenCalled();
});
