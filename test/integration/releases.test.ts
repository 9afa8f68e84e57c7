// Features: clusters
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { k3sProgram } from "../support/k3s-program.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

async function upload(peer: PeerProcess, content: Buffer): Promise<{ status: number; body: unknown }> {
  const answer = await fetch(`${peer.url}/api/v1/k3s-releases/v1.37.2+k3s1/k3s-arm64`, {
    method: "PUT",
    headers: { authorization: `Bearer ${peer.access.apiToken}` },
    body: content,
  });
  return { status: answer.status, body: await answer.json() };
}

it("stores an uploaded K3s binary, and rejects a web page in its place", async () => {
  const [peer] = await startMesh(cleanup, 1);
  const content = k3sProgram();
  const sha256 = createHash("sha256").update(content).digest("hex");
  expect(await upload(peer, Buffer.from("<html>Log in</html>"))).toMatchObject({
    status: 400,
    body: { detail: expect.stringContaining("web page") },
  });
  expect(await upload(peer, content)).toMatchObject({ status: 201, body: { sha256, architecture: "arm64" } });
  expect((await readFile(join(peer.dataDirectory, "files", sha256))).equals(content)).toBe(true);
});
