import { describe, expect, it } from "vitest";
import type { Message } from "./queue/message.ts";
import { DeliveryError, type FailureKind } from "./queue/transport.ts";
import { meshWithChannel } from "./testing/alerts.fixture.ts";

type Mesh = Awaited<ReturnType<typeof meshWithChannel>>;

async function send(mesh: Mesh, titles: readonly string[], text = ""): Promise<void> {
  for (const title of titles) {
    await mesh.pi("a").alerting.send({ severity: "warning", title, text });
    await mesh.clock.advance(1);
  }
}

function failIf(
  mesh: Mesh,
  kind: FailureKind,
  isBad: (message: Message) => boolean,
  retryAfterMs?: number,
): void {
  mesh.receiver.answer = (message) => {
    if (isBad(message)) throw new DeliveryError(kind, "No", retryAfterMs);
    return [];
  };
}

const alertsAt = (mesh: Mesh, name: string) => mesh.run(mesh.pi(name).alerting.views.alerts());

describe("a message that the receiver refuses", () => {
  it("is followed by its alerts one at a time, in order", async () => {
    const mesh = await meshWithChannel("abc");
    failIf(mesh, "refused", ({ text }) => text.length > 1_000);
    await send(mesh, ["1", "2", "3", "4"], "x".repeat(800));
    await mesh.minutes(1);
    expect(mesh.receiver.titles).toEqual([["1"], ["2"], ["3"], ["4"]]);
  });

  it("is not tried again in smaller batches", async () => {
    const mesh = await meshWithChannel("a");
    failIf(mesh, "refused", ({ alerts }) => alerts.length > 1);
    await send(mesh, ["1", "2", "3", "4"]);
    await mesh.minutes(1);
    expect(mesh.receiver.attempts.map(({ alerts }) => alerts.length)).toEqual([4, 1, 1, 1, 1]);
  });

  it("is sent without its text if that is the cause", async () => {
    const mesh = await meshWithChannel("a");
    failIf(mesh, "refused", (message) => JSON.stringify(message).includes("spam"));
    await send(mesh, ["Frost"], "spam");
    await mesh.minutes(1);
    expect(mesh.receiver.titles).toEqual([["Frost"]]);
  });

  it.each(["refused", "unclear"] as const)(
    "loses only the bad alert, and shows it on every node: %s",
    async (kind) => {
      const mesh = await meshWithChannel("abcd");
      failIf(mesh, kind, ({ text }) => text.includes("Bad"));
      await send(mesh, ["Before", "Bad", "After"]);
      await mesh.minutes(6);
      expect(mesh.receiver.received.map(({ title }) => title)).toEqual([
        "Before",
        "An alert could not be delivered",
        "After",
      ]);
      for (const name of "abcd") {
        expect((await alertsAt(mesh, name))[1]).toMatchObject({
          title: "Bad",
          delivered: [],
          waiting: [],
          refused: [{ channel: "phone", problem: "No" }],
        });
      }
    },
  );

  it("stays in the queue if the receiver refuses every message", async () => {
    const mesh = await meshWithChannel("a");
    failIf(mesh, "refused", () => true);
    await send(mesh, ["1", "2"]);
    await mesh.minutes(30);
    expect(await mesh.view("a")).toMatchObject({ state: "failing", waiting: 2 });
    failIf(mesh, "refused", () => false);
    await mesh.minutes(7);
    expect(mesh.receiver.titles.flat()).toEqual(["1", "2"]);
  });
});

it("waits on all nodes for as long as the receiver asks", async () => {
  const mesh = await meshWithChannel("abc");
  failIf(mesh, "temporary", () => true, 600_000);
  await send(mesh, ["Frost"]);
  await mesh.minutes(45);
  expect(mesh.receiver.attempts).toHaveLength(5);
});

it("tries a wrong password at most twice in ten minutes, and a corrected one at once", async () => {
  const mesh = await meshWithChannel("abc");
  failIf(mesh, "denied", () => true);
  await send(mesh, ["Frost"]);
  await mesh.minutes(10);
  expect(mesh.receiver.attempts).toHaveLength(2);
  failIf(mesh, "denied", () => false);
  await mesh.update("a", { url: "https://ntfy.example.org/other" });
  await mesh.minutes(0.5);
  expect(mesh.receiver.titles).toEqual([["Frost"]]);
});

describe("an email recipient", () => {
  /** The server accepts mail for ada, and treats bea as `bea.answer` says. */
  async function mailMesh(answer: "accept" | "defer" | "reject") {
    const to = ["ada@example.org", "bea@example.org"] as const;
    const email = { host: "smtp.example.org", from: "pi@example.org", to: [...to] };
    const mesh = await meshWithChannel("ab", { kind: "email", url: undefined, topics: ["rules"], ...email });
    const ada: string[] = [];
    const bea = { answer, inbox: [] as string[] };
    mesh.receiver.answer = ({ alerts }, destination) => {
      const titles = alerts.map(({ title }) => title);
      const isForAda = destination.kind === "email" && destination.to.includes(to[0]);
      if (isForAda) ada.push(...titles);
      if (bea.answer === "accept") bea.inbox.push(...titles);
      else if (!isForAda) throw new DeliveryError("temporary", "Not bea");
      return bea.answer === "accept"
        ? []
        : [{ address: to[1], isDeferred: bea.answer === "defer", problem: "Not bea" }];
    };
    return { ada, bea, mesh };
  }

  it("who is deferred gets the alerts later, without delaying the other recipients", async () => {
    const { ada, bea, mesh } = await mailMesh("defer");
    for (const title of ["1", "2"]) {
      await send(mesh, [title]);
      await mesh.minutes(1);
    }
    expect(ada).toEqual(["1", "2"]);
    expect(await mesh.view("a")).toMatchObject({ state: "failing", problem: "Not bea", waiting: 2 });
    for (const name of "ab") mesh.crash(name);
    for (const name of "ab") await mesh.start(name);
    bea.answer = "accept";
    await mesh.minutes(2);
    expect({ ada, bea: bea.inbox }).toEqual({ ada: ["1", "2"], bea: ["1", "2"] });
    expect(await mesh.view("a")).toMatchObject({ state: "ok", waiting: 0 });
  });

  it("who is deferred is retried only rarely once the password is refused", async () => {
    const { mesh } = await mailMesh("defer");
    await send(mesh, ["Frost"]);
    await mesh.minutes(1);
    let logins = 0;
    mesh.receiver.answer = () => {
      logins++;
      throw new DeliveryError("denied", "Wrong password");
    };
    await mesh.minutes(10);
    expect(logins).toBe(1);
  });

  it.each(["defer", "reject"] as const)("who never gets an alert is shown: %s", async (answer) => {
    const { mesh } = await mailMesh(answer);
    await send(mesh, ["Frost"]);
    await mesh.minutes(1);
    mesh.setTime(mesh.clock.now() + 25 * 3_600_000);
    await mesh.minutes(3);
    expect(await mesh.view("a")).toMatchObject({ state: "failing", problem: "Not bea", waiting: 0 });
    expect(await alertsAt(mesh, "a")).toMatchObject([
      { delivered: ["phone"], refused: [{ problem: "Not bea" }] },
    ]);
  });
});
