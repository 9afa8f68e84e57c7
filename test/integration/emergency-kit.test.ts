import type { BackupList } from "@pi-controller/backups";
import { afterAll, expect, it } from "vitest";
import { json, logIn } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("backs up for the kit on paper also when the user who made it has another password", async () => {
  const [peer] = (await enrolMesh(cleanup, 1, { meshName: "garden" })) as [PeerProcess];
  const { password } = peer.access;
  const newPassword = "another-long-password";
  const as = async (known: string, method: string, path: string, body?: object) => {
    const login = await logIn(peer, { ...peer.access, password: known });
    const request = body === undefined ? { headers: {} } : json(method, body);
    const answer = await fetch(peer.url + path, { ...request, headers: { ...request.headers, ...login } });
    if (!answer.ok) throw new Error(await answer.text());
    return answer;
  };
  const listed = async (known: string) =>
    (await (await as(known, "GET", "/api/v1/backups")).json()) as BackupList;
  await as(password, "POST", "/api/v1/backup-kit", { password });
  const { kit } = await listed(password);
  expect(kit).toMatchObject({ createdBy: peer.access.userName });
  await as(password, "PUT", "/api/v1/session/password", { password, newPassword });
  expect(await listed(newPassword)).toMatchObject({ kit, problem: null });
}, 120_000);
