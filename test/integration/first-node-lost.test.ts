// Features: backups, clusters, jobs
import { existsSync, globSync } from "node:fs";
import { join } from "node:path";
import { addBackupTarget, createBackup, listBackups } from "@pi-controller/backups/contract";
import { applyTemplate, getTemplate } from "@pi-controller/clusters";
import { getJob, hasJobEnded, resumeJob, submitJob, triggerJob } from "@pi-controller/jobs/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { approve, logIn, makeApiToken, nodeOf, revoke } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { SSH_PASSWORD, type SshServer, startSshServer } from "../support/ssh-server.ts";
import { retryTransient, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.sshServer))("after the first Pi has died and been revoked", () => {
  let server: SshServer;
  let survivor: PeerProcess;
  let job: { readonly id: string };

  async function setUp(first: PeerProcess): Promise<void> {
    const client = clientOf(first);
    await fetch(`${first.url}/api/v2/backup-kit`, {
      method: "POST",
      headers: { ...bearer(first.access), "content-type": "application/json" },
      body: JSON.stringify({ password: first.access.password }),
    }).then((answer) => answer.text());
    await client.call(addBackupTarget, {
      ...{ node: await nodeOf(first), kind: "ssh", place: `127.0.0.1:${server.port}/~/backups` },
      ...{ hostKey: server.hostKey, userName: "nas", targetPassword: SSH_PASSWORD },
    });
    await client.call(applyTemplate, {
      source: "name: mine\nregistries: { configs: { nas: { auth: { username: ada, password: horse } } } }",
    });
    job = await client.call(submitJob, {
      ...{ name: "report", script: 'test "$TOKEN" = staple', secrets: { TOKEN: "staple" } },
      schedule: { cron: "0 0 29 2 *" },
    });
  }

  async function addNode(first: PeerProcess, name: string): Promise<PeerProcess> {
    const peer = cleanup.peer(
      await PeerProcess.start({ name, dataDirectory: cleanup.temporaryDirectory(), access: first.access }),
    );
    await approve(first, peer);
    await waitFor(`${name} has joined`, async () => (await first.stateOf(name)) === "alive");
    return peer;
  }

  beforeAll(async () => {
    server = await startSshServer(cleanup, { accounts: { nas: {} } });
    const [first] = await startMesh(cleanup, 1);
    await setUp(first);
    survivor = await addNode(first, "pi-b");
    const later = [survivor, await addNode(first, "pi-c")];
    const files = ["job-secrets", "shared-backup-targets"];
    await waitFor("the secrets have spread", async () =>
      later.every(({ dataDirectory: cwd }) => files.every((file) => globSync(file, { cwd }).length > 0)),
    );
    // Revoking a node ends the tokens that were created on it.
    const { access } = first;
    survivor.useAccess({
      ...access,
      apiToken: await makeApiToken(survivor, access, await logIn(survivor, access)),
    });
    const node = await nodeOf(first);
    await first.kill("SIGKILL");
    await revoke(survivor, node);
  }, 240_000);

  it("its SSH target gets new backups", async () => {
    const { id } = await clientOf(survivor).call(createBackup, {});
    await waitFor("the copy", async () =>
      existsSync(join(server.home("nas"), "backups", `pi-controller-${id}.age`)),
    );
    expect((await clientOf(survivor).call(listBackups, {})).targets).toMatchObject([{ problem: null }]);
  });

  it("its template can be read", async () => {
    expect((await clientOf(survivor).call(getTemplate, { name: "mine" })).source).toContain("ada");
  });

  it("its schedule gets its secret once it is resumed", async () => {
    const client = clientOf(survivor);
    await client.call(resumeJob, { id: job.id });
    const { id } = await retryTransient(() => client.call(triggerJob, { id: job.id }));
    await waitFor("the run", async () => hasJobEnded(await client.call(getJob, { id })));
    expect(await client.call(getJob, { id })).toMatchObject({ state: "succeeded" });
  });
});
