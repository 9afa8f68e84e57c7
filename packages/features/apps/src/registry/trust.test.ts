import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import type { Edit } from "@pi-controller/feature/resources";
import { ForgedEdits, TEST_PASSWORD } from "@pi-controller/feature/testing";
import type { StepAction } from "@pi-controller/operations";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as api from "../contract/index.ts";
import { step } from "../deploy/app-operations.ts";
import { type AppRecord, appRecordSchema } from "../records.ts";
import { AppMesh, DB_PASSWORD, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

const TO_B = { ...WIKI, node: idOf("b") };
const DENIED = { code: "PERMISSION_DENIED" };

function recordIn(mesh: AppMesh): AppRecord {
  const record = mesh.record();
  if (record === undefined) throw new Error("The app has no record");
  return record;
}

describe("rights", () => {
  it("allow a user with `update` to stop, start, restart and back up an app", async () => {
    const mesh = await AppMesh.withWiki();
    mesh.users.setRights("carl", ({ resource, verb }) => resource === "apps" && verb === "update");
    const options = { user: "carl", at: "b" };
    await mesh.call(api.stopApp, WIKI, options);
    await mesh.clock.advance(2_000);
    expect(mesh.serving()).toEqual([]);
    await mesh.call(api.startApp, WIKI, options);
    await mesh.clock.advance(2_000);
    await mesh.call(api.restartApp, WIKI, options);
    await mesh.succeed(api.backUpApp, WIKI, options);
    expect(mesh.serving()).toEqual(["a"]);
  });

  it.each(["operator", "monitor"])(
    "let the %s see an app, but neither deploy it nor read its contents",
    async (user) => {
      const mesh = await AppMesh.withWiki();
      expect(await mesh.view({ user, at: "b" })).toMatchObject({ state: "running" });
      const calls = [
        () => mesh.call(api.deployApp, WIKI, { user }),
        () => mesh.call(api.updateApp, WIKI, { user }),
        () => mesh.call(api.undoApp, WIKI, { user }),
        () => mesh.call(api.moveApp, TO_B, { user }),
        () => mesh.call(api.restoreApp, TO_B, { user }),
        () => mesh.call(api.deleteApp, WIKI, { user }),
        () => mesh.call(api.readAppLogs, WIKI, { user }),
        () => mesh.call(api.getAppFiles, WIKI, { user }),
      ];
      for (const call of calls) await expect(call()).rejects.toMatchObject(DENIED);
    },
  );
});

describe("a stolen node", () => {
  const editsAtB = (mesh: AppMesh) => new ForgedEdits(mesh.node("b"), "apps");

  /** A later edit with these changes, and with the signature of the present one. */
  function forged(mesh: AppMesh, changes: object): Edit {
    const edit = editsAtB(mesh).all()[0] as Edit;
    return editsAtB(mesh).altered(edit, {
      version: edit.version + 1,
      content: { ...edit.content, ...changes },
    });
  }

  it("cannot stop or take an app with a forged record", async () => {
    const mesh = await AppMesh.withWiki();
    const record = recordIn(mesh);
    const instances = record.instances.map((instance) => ({ ...instance, node: idOf("b") }));
    await editsAtB(mesh).put(forged(mesh, { instances }));
    await mesh.clock.advance(MINUTE_MS);
    expect([mesh.serving(), mesh.machine("b").calls]).toEqual([["a"], []]);
    await mesh.call(api.stopApp, WIKI);
    await mesh.clock.advance(2_000);
    expect(mesh.serving()).toEqual([]);
  });

  it("cannot bring back an old copy with an earlier record", async () => {
    const mesh = await AppMesh.withWiki();
    const earlier = editsAtB(mesh).all();
    await mesh.succeed(api.moveApp, { ...WIKI, node: idOf("c") });
    await editsAtB(mesh).put(...earlier);
    await mesh.clock.advance(MINUTE_MS);
    expect([mesh.serving(), mesh.record()?.instances[0]?.node]).toEqual([["c"], idOf("c")]);
  });

  it("cannot change the fields of a signed record that it passes on", async () => {
    const record = recordIn(await AppMesh.withWiki());
    expect(appRecordSchema.parse({ ...record, version: record.version + 1, instances: [] })).toEqual(record);
  });

  it("cannot use the right to delete an app to stop it with a forged record", async () => {
    const mesh = await AppMesh.withWiki();
    const record = appRecordSchema.parse(forged(mesh, { state: "stopped" }).record);
    const input = { ...WIKI, record, deleteData: false };
    const plan = {
      kind: "apps.delete",
      title: "Remove the app",
      subject: { type: "app", id: "wiki" },
      steps: [{ ...step(idOf("a"), "apps.remove", input, "Remove the app"), id: "remove", after: [] }],
      remarks: [],
      access: { verb: "delete", resource: "apps", name: "wiki" },
      onFailure: "keep",
    } as const;
    await mesh.finish(await mesh.operations("b").start(plan, mesh.caller({ at: "b" })));
    expect(mesh.serving()).toEqual(["a"]);
  });

  it("gets no bundle with a step that the user signed for something else", async () => {
    const mesh = await AppMesh.withWiki();
    const answers: unknown[] = [];
    const setUp = mesh.peer("b").features.apps.actions?.find(({ name }) => name === "apps.setup");
    const run: StepAction["run"] = async (_, { ask }) => {
      for (const question of ["apps.bundle", "apps.export", "apps.loan"])
        for (const node of ["a", "c"])
          answers.push(await ask(idOf(node), question, WIKI).catch(() => "refused"));
    };
    Object.assign(setUp ?? {}, { run });
    await mesh.succeed(api.setUpAppNode, { node: idOf("b") });
    expect(new Set(answers)).toEqual(new Set(["refused"]));
  });

  it("cannot use the login of a user with few rights to sign the steps of a move", async () => {
    const mesh = await AppMesh.withWiki();
    const record = recordIn(mesh);
    const input = { ...WIKI, record, fallback: record, from: idOf("a") };
    const plan = {
      kind: "apps.move",
      title: "Fetch the files",
      subject: { type: "app", id: "wiki" },
      steps: [{ ...step(idOf("b"), "apps.prepare-move", input, "Fetch the files"), id: "fetch", after: [] }],
      remarks: [],
      access: { verb: "list", resource: "apps" },
      onFailure: "keep",
    } as const;
    const started = await mesh.operations("b").start(plan, mesh.caller({ at: "b", user: "monitor" }));
    expect(await mesh.finish(started)).toMatchObject({ state: "failed" });
    expect(mesh.machine("b").calls).toEqual([]);
  });
});

it("keeps an app running after its signer was removed, and shows it to a new node once it is signed again", async () => {
  const mesh = await AppMesh.of();
  await mesh.up({ files: wikiFiles(), node: idOf("a") }, { user: "bob" });
  mesh.users.removeAsStolen("bob");
  await mesh.add("new");
  await mesh.clock.advance(MINUTE_MS);
  expect(mesh.serving()).toEqual(["a"]);
  expect(await mesh.call(api.listApps, {}, { at: "new" })).toEqual({ items: [] });

  const [lapsed] = (await mesh.peer("b").features.apps.signedRecords?.[0]?.list()) ?? [];
  expect(lapsed).toMatchObject({ problem: "user-removed", isInEffect: true });
  await mesh.run(lapsed?.keep(mesh.caller({ at: "b" })) ?? Promise.resolve());
  await mesh.clock.advance(1_000);
  expect(await mesh.view({ at: "new" })).toMatchObject({ state: "running" });
});

it("lets a new node keep a record that it cannot verify, without a conflict on the others", async () => {
  const mesh = await AppMesh.of();
  await mesh.up({ files: wikiFiles(), node: idOf("a") }, { user: "bob" });
  mesh.users.removeAsStolen("bob");
  await mesh.add("new");
  await mesh.clock.advance(MINUTE_MS);
  const [unverified] = (await mesh.peer("new").features.apps.signedRecords?.[0]?.list()) ?? [];
  await mesh.run(unverified?.keep(mesh.caller({ at: "new" })) ?? Promise.resolve());
  await mesh.clock.advance(1_000);
  expect(await mesh.view({ at: "new" })).toMatchObject({ state: "running" });
  expect(await mesh.peer("a").features.apps.conflicts?.()).toEqual([]);
});

it("does not let a renewal on a node that has missed a move bring the old copy back", async () => {
  const mesh = await AppMesh.of();
  await mesh.up({ files: wikiFiles(), node: idOf("a") }, { user: "bob" });
  await mesh.stop("c");
  await mesh.succeed(api.moveApp, TO_B, { user: "bob" });
  mesh.users.removeAsStolen("bob");
  await mesh.start("c");
  await mesh.clock.advance(MINUTE_MS);
  const [outdated] = (await mesh.peer("c").features.apps.signedRecords?.[0]?.list()) ?? [];
  const renewal = mesh.run(outdated?.keep(mesh.caller({ at: "c" })) ?? Promise.resolve());
  await expect(renewal).rejects.toThrow("has a newer change that this node cannot verify");
  await mesh.clock.advance(MINUTE_MS);
  expect(mesh.serving()).toEqual(["b"]);
});

it("puts no secret into a document, event, log, audit record or plain file", async () => {
  const mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
  await mesh.backUp();
  const { failures } = mesh.machine("a");
  const answers: unknown[] = [];
  for (const task of ["pull", "install", "up", "backup"]) {
    failures.set(task, new MeshError("INTERNAL", `invalid value ${DB_PASSWORD}`));
    const request = { ...WIKI, files: wikiFiles("2") };
    answers.push(
      await (task === "backup" ? mesh.operate(api.backUpApp, WIKI) : mesh.operate(api.deployApp, request)),
    );
    await mesh.clock.advance(MINUTE_MS);
    answers.push(await mesh.view());
    failures.clear();
    await mesh.clock.advance(2 * MINUTE_MS);
  }
  answers.push(await mesh.succeed(api.moveApp, TO_B), await mesh.call(api.planApp, WIKI));
  const stored = mesh.nodes.map(({ audited, directory, replica }) => {
    const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((file) =>
      file.isFile(),
    );
    return [
      audited,
      replica.versions(),
      files.map((file) => readFileSync(join(file.parentPath, file.name), "utf8")),
    ];
  });
  const limits = { depth: null, maxArrayLength: null, maxStringLength: null };
  const text = inspect([answers, stored, mesh.events, mesh.problems], limits);
  const secrets = [
    DB_PASSWORD,
    wikiFiles()[1]?.content ?? "",
    "PRIVATE KEY",
    TEST_PASSWORD,
    ...mesh.world.repositories.keys(),
  ];
  expect(text).toContain("invalid value ***");
  expect(secrets.filter((secret) => text.includes(secret))).toEqual([]);
});
