// Features: backups
import { existsSync, globSync, readdirSync } from "node:fs";
import { Agent } from "node:http";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import type { TargetSettings } from "../../packages/features/backups/src/targets/copy-target.ts";
import { openTarget } from "../../packages/features/backups/src/targets/open-target.ts";
import { sdkClient } from "../../packages/features/backups/src/targets/s3/sdk-client.ts";
import { testTarget } from "../../packages/features/backups/src/targets/verify.ts";
import { bearer } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { freePort } from "../support/free-ports.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import {
  createCertificate,
  MINIO_REGION,
  S3_BUCKET,
  S3_KEYS,
  type S3Server,
  startMinio,
  startProxy,
  startRclone,
} from "../support/s3-servers.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

async function open(
  place: string,
  settings: Partial<TargetSettings> = {},
  onKept?: (reason: string) => void,
) {
  const target = await openTarget({ kind: "s3", place, ...S3_KEYS, ...settings }, undefined, onKept);
  onTestFinished(() => target.close());
  return target;
}

const bucketAt = (host: string) => `http://${host}/${S3_BUCKET}`;
const test = async (place: string, settings?: Partial<TargetSettings>) =>
  testTarget(await open(place, settings), "test");

describe.skipIf(skipWithout(capabilities.s3Servers))("an S3 target", () => {
  const servers = {} as Record<"rclone" | "MinIO", S3Server>;
  let peer: PeerProcess;
  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1);
    await fetch(`${peer.url}/api/v2/backup-kit`, {
      method: "POST",
      headers: { ...bearer(peer.access), "content-type": "application/json" },
      body: JSON.stringify({ password: peer.access.password }),
    }).then((answer) => answer.text());
    [servers.rclone, servers.MinIO] = await Promise.all([startRclone(cleanup), startMinio(cleanup)]);
  });

  it("is added only once, but accepts new credentials", async () => {
    const path = `/api/v2/nodes/${await nodeOf(peer)}/backup-targets`;
    const place = bucketAt(servers.rclone.host);
    const add = async (changes: Partial<TargetSettings>) => {
      const answer = await fetch(`${peer.url}${path}`, {
        method: "POST",
        headers: { ...bearer(peer.access), "content-type": "application/json" },
        body: JSON.stringify({ kind: "s3", place, ...S3_KEYS, ...changes }),
      });
      return answer.json();
    };
    const added = await add({});
    expect(added).toMatchObject({ target: { place, problem: null } });
    expect(await add({ place: `${place}/` })).toMatchObject({ code: "ALREADY_EXISTS" });
    expect(await add({ region: "eu-west-1" })).toEqual(added);
    expect(await add({ region: "eu-west-1" })).toMatchObject({ code: "ALREADY_EXISTS" });
  });

  describe.each(["rclone", "MinIO"] as const)("on %s", (name) => {
    const bucket = () => bucketAt(servers[name].host);

    it("passes the test, and leaves no file behind", async () => {
      const target = await open(bucket());
      await testTarget(target, "test");
      expect(readdirSync(servers[name].bucketDirectory)).not.toContain("test");
      await target.remove("test");
      expect(await target.sizeOf("test")).toBeUndefined();
      await expect(target.hashOf("test", 1)).rejects.toMatchObject({ code: "NOT_FOUND" });
    });

    it("reports the size of a file, even an empty one", async () => {
      const target = await open(bucket());
      for (const bytes of [70_000, 1, 0]) {
        await target.write("sized", new Uint8Array(bytes));
        expect(await target.sizeOf("sized")).toBe(bytes);
      }
    });

    it("lists subfolders, and reads part of a file", async () => {
      const target = await open(`${bucket()}/ a & b `);
      expect(await target.list("data")).toEqual([]);
      for (const path of ["data/3f/pack", "database"]) await target.write(path, Buffer.from("0123456789"));
      expect(await target.list("data")).toEqual([{ path: "3f/pack", bytes: 10 }]);
      expect(String(await target.read("data/3f/pack", { offset: 2, bytes: 3 }))).toBe("234");
    });

    it("uses a folder exactly as typed", async () => {
      const folder = "my backups/a+b/100%/a%20b/Bücher 📚/what?#&=/it's (really) *new*!~";
      const target = await open(`${bucket()}/${folder}/`);
      await testTarget(target, "test");
      await target.write("copy", Buffer.from("x"));
      expect(existsSync(join(servers[name].bucketDirectory, folder, "copy"))).toBe(true);
    });

    it("distinguishes a wrong secret from a wrong access key id, without revealing the secret", async () => {
      await expect(test(bucket(), { targetPassword: "guess" })).rejects.toThrow(
        /^(?!.*guess).*the secret access key is wrong/,
      );
      await expect(test(bucket(), { userName: "nobody" })).rejects.toThrow(
        "does not recognize this access key id",
      );
    });

    it("reports a missing bucket", async () => {
      await expect(test(`${bucket()}-typo`)).rejects.toThrow(`Bucket ${S3_BUCKET}-typo not found`);
    });

    it("reports a wrong clock, and does not mistake it for a lost copy", async () => {
      vi.useFakeTimers({ toFake: ["Date"], now: Date.now() - 3_600_000 });
      await expect(test(bucket())).rejects.toThrow(/clock is 6\d minutes behind/);
      await expect((await open(bucket())).sizeOf("copy")).rejects.toThrow("clock");
    });

    it("reports a port without TLS", async () => {
      await expect(test(bucket().replace("http:", "https:"))).rejects.toThrow("does not use TLS");
    });
  });

  describe("in a bucket with versions", () => {
    async function versioned(name: string, { isLocked = false } = {}) {
      const { host } = servers.MinIO;
      const credentials = { accessKeyId: S3_KEYS.userName, secretAccessKey: S3_KEYS.targetPassword };
      const address = { server: new URL(`http://${host}`), bucket: name, folders: [] };
      const s3 = sdkClient({
        address,
        agent: new Agent(),
        credentials,
        idleMs: 20_000,
        region: MINIO_REGION,
      });
      const bucket = { Bucket: name };
      await s3.createBucket({ ...bucket, ObjectLockEnabledForBucket: true });
      const rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 1 } } as const;
      const lock = { ObjectLockEnabled: "Enabled", Rule: rule } as const;
      if (isLocked) await s3.putObjectLockConfiguration({ ...bucket, ObjectLockConfiguration: lock });
      const kept: string[] = [];
      const target = await open(`http://${host}/${name}/home`, {}, (reason) => kept.push(reason));
      const stored = async () => {
        const { DeleteMarkers = [], Versions = [] } = await s3.listObjectVersions(bucket);
        return [...Versions, ...DeleteMarkers].map(({ Key }) => Key);
      };
      return { kept, stored, target };
    }

    it("deletes every version of a file, and of no other file", async () => {
      const { kept, stored, target } = await versioned("versioned");
      await testTarget(target, "test");
      for (const name of ["apps/pack", "apps/pack", "apps/pack-2"])
        await target.write(name, Buffer.from("x"));
      for (const name of ["apps/pack", "never-written"]) await target.remove(name);
      expect({ kept, stored: await stored() }).toEqual({ kept: [], stored: ["home/apps/pack-2"] });
    });

    it("reports that Object Lock keeps the versions of a removed file", async () => {
      const { kept, target } = await versioned("locked", { isLocked: true });
      await testTarget(target, "test");
      expect(await target.sizeOf("test")).toBeUndefined();
      expect(kept).toEqual([expect.stringMatching(/delete the versions of .*WORM protected/)]);
    });
  });

  it("suggests the right region when it is given a wrong one", async () => {
    await expect(test(bucketAt(servers.MinIO.host), { region: "us-west-2" })).rejects.toMatchObject({
      details: { fields: [{ field: "region", message: expect.stringContaining(MINIO_REGION) }] },
    });
  });

  it("trusts a certificate as soon as the system does", async () => {
    const { certificate, key } = createCertificate(cleanup);
    const { host } = await startRclone(cleanup, ["--cert", certificate, "--key", key]);
    const place = `https://${host}/${S3_BUCKET}`;
    await expect(test(place)).rejects.toThrow(/certificate is self-signed.*update-ca-certificates/);
    vi.stubEnv("SSL_CERT_FILE", certificate);
    await test(place);
    await expect(test(bucketAt(host))).rejects.toThrow("HTTP request to an HTTPS server");
  });

  it("reports a closed port", async () => {
    await expect(test(bucketAt(`127.0.0.1:${await freePort()}`))).rejects.toThrow(
      "the connection was refused",
    );
  });

  describe.skipIf(skipWithout(capabilities.nginx))("behind a proxy", () => {
    async function proxied(directives: string): Promise<string> {
      const forward = `proxy_pass http://${servers.MinIO.host}; proxy_set_header Host $http_host;`;
      return bucketAt(await startProxy(cleanup, `location / { ${forward} ${directives} }`));
    }

    it("fails the test if large uploads are refused, and leaves no parts behind", async () => {
      await expect(test(await proxied("client_max_body_size 1m;"))).rejects.toThrow(
        "limits the size of uploads",
      );
      const uploads = join(servers.MinIO.bucketDirectory, "..", ".minio.sys", "multipart");
      expect(globSync("**/xl.meta", { cwd: uploads })).toEqual([]);
    });

    it("uploads a large file in one piece if multipart uploads are not implemented", async () => {
      const place = await proxied("client_max_body_size 0; if ($request_method = POST) { return 501; }");
      await expect(test(place)).resolves.toBeUndefined();
    });

    it("recognises a missing file that is reported as AccessDenied", async () => {
      const denied = 'if ($uri ~ /lost$) { return 403 "<Error><Code>AccessDenied</Code></Error>"; }';
      expect(await (await open(await proxied(denied))).sizeOf("lost")).toBeUndefined();
    });

    it("is added even if its test takes longer than other requests may", async () => {
      // Reading the test file back takes over 8 seconds.
      const place = await proxied("client_max_body_size 0; limit_rate 520k;");
      const path = `/api/v2/nodes/${await nodeOf(peer)}/backup-targets`;
      const answer = await fetch(`${peer.url}${path}`, {
        method: "POST",
        headers: { ...bearer(peer.access), "content-type": "application/json" },
        body: JSON.stringify({ kind: "s3", place, ...S3_KEYS }),
      });
      expect(await answer.json()).toMatchObject({ target: { place, problem: null } });
    });

    it("retries a request after a transient failure", async () => {
      const place = await proxied("if ($connection_requests = 2) { return 503; } client_max_body_size 0;");
      await expect(test(place, { region: MINIO_REGION })).resolves.toBeUndefined();
    });

    it.each([
      ["return 502;", "web page instead of an S3 response (HTTP 502, 502 Bad Gateway)"],
      [
        'return 200 "<html><title>Guest Wi-Fi</title></html>";',
        "web page instead of an S3 response (HTTP 200, Guest Wi-Fi)",
      ],
      ["return 302 https://login.example/start?token=1;", /redirects to https:\/\/login.example\/start$/],
      ["if ($request_method = DELETE) { return 403; } client_max_body_size 0;", "HTTP 403, 403 Forbidden"],
    ])("shows the proxy's response for %s", async (directives, message) => {
      await expect(test(`${await proxied(directives)}/proxied`)).rejects.toThrow(message);
    });
  });
});
