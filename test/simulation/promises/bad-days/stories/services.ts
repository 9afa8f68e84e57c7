import { createServer } from "node:net";
import { expect } from "vitest";
import type { Home } from "../home.ts";
import { creationAndDeletion, type Story, setting, statusOf } from "../story.ts";

interface Items<Item> {
  readonly items: readonly Item[];
}

function schedule(
  home: Home,
  name: string,
  cron: string,
  command: readonly string[] = ["true"],
): Promise<unknown> {
  return home.send("POST jobs", {
    name,
    command,
    schedule: { cron },
    placement: { kind: "nodes", nodes: [home.shed.id] },
  });
}

async function successesOf(home: Home, job: string): Promise<string[]> {
  const { items } = await home.shed.send<Items<{ state: string; scheduledFor: string }>>(
    `GET jobs/${job}/runs`,
  );
  return items.filter(({ state }) => state === "succeeded").map(({ scheduledFor }) => scheduledFor);
}

function untilRanToday(home: Home, job: string): Promise<void> {
  const today = new Date(home.clock.now()).toISOString().slice(0, 10);
  return home.slowly(home.until(async () => expect((await successesOf(home, job)).join()).toContain(today)));
}

export const serviceStories: readonly Story[] = [
  ...creationAndDeletion({
    noun: "a schedule",
    feature: "jobs",
    path: "jobs",
    create: (home, name) => schedule(home, name, "@yearly"),
  }),
  {
    title: "an untouched schedule runs on the next day",
    features: ["jobs"],
    async begin(home) {
      await schedule(home, "daily", "1 8 * * *");
      await schedule(home, "paused", "1 8 * * *");
      return {
        change: (step) => home.send(`POST jobs/paused/${step === 1 ? "pause" : "resume"}`, {}),
        shows: async (pi, step) =>
          expect(await pi.send("GET jobs/paused")).toMatchObject({
            state: step === 1 ? "paused" : "scheduled",
          }),
        nextMorning: () => Promise.all(["daily", "paused"].map((job) => untilRanToday(home, job))),
      };
    },
  },
  {
    title: "an edited schedule runs on the next day",
    features: ["jobs"],
    begin: (home) => ({
      change: (step) => schedule(home, "edited", "1 8 * * *", ["echo", String(step)]),
      shows: async (pi, step) =>
        expect(await pi.send("GET jobs/edited")).toMatchObject({ spec: { command: ["echo", String(step)] } }),
      nextMorning: () => untilRanToday(home, "edited"),
    }),
  },
  ...creationAndDeletion({
    noun: "an alert channel",
    feature: "alerts",
    path: "alert-channels",
    create: (home, name) =>
      home.send("POST alert-channels", { name, kind: "webhook", url: home.phoneUrl, paused: true }),
  }),
  {
    title: "an accepted alert is delivered",
    features: ["alerts"],
    begin: (home) => ({
      change: (step) => home.send("POST alerts", { title: `Parcel ${step}` }),
      async shows(_, step) {
        expect(home.alerts).toContain(`Parcel ${step}`);
        expect(home.alerts).not.toContain(`Parcel ${step + 1}`);
      },
    }),
  },
  {
    title: "a lock's tokens only grow",
    features: ["locks"],
    begin(home) {
      let latest = 0;
      return {
        async change() {
          const { token } = await home.send<{ token: number }>("POST locks/door/acquire", {
            ttlMs: 5_000,
            waitMs: 30_000,
          });
          expect(token).toBeGreaterThan(latest);
          latest = token;
        },
        shows: (pi) => pi.send("GET lock-voters"),
      };
    },
  },
  {
    title: "logs are forwarded to the chosen server",
    features: ["logs"],
    async begin(home) {
      const reached = new Set<number>();
      const ports = await Promise.all(
        [0, 1, 2].map((step) =>
          home.serve(createServer((socket) => socket.resume()).on("connection", () => reached.add(step))),
        ),
      );
      const settings = (step: number): object => ({ host: "127.0.0.1", port: ports[step], transport: "tcp" });
      return {
        ...setting(home, "log-forwarding", settings, (step) => ({ settings: settings(step) })),
        works: (step) => home.until(() => expect([...reached]).toContain(step)),
      };
    },
  },
  {
    title: "a broker that hangs up is retried and reported",
    features: ["mqtt"],
    async begin(home) {
      let heard = "";
      const port = await home.serve(
        createServer((socket) =>
          socket.once("data", (data) => {
            heard += String(data);
            socket.destroy();
          }),
        ),
      );
      const url = `mqtt://127.0.0.1:${port}`;
      const request = (step: number): object => ({
        url,
        userName: `user-${step}`,
        brokerPassword: `secret-${step}`,
        skipTest: true,
      });
      return {
        ...setting(home, "mqtt", request, (step) => ({ connection: { userName: `user-${step}` } })),
        change: (step) => home.send("PATCH mqtt", request(step)),
        async works(step) {
          heard = "";
          await home.until(() => expect(heard).toMatch(new RegExp(`user-${step}..secret-${step}`, "s")));
          expect(await home.shed.send("GET mqtt")).toHaveProperty(
            "nodes",
            expect.arrayContaining([expect.objectContaining({ problem: expect.any(String) })]),
          );
        },
      };
    },
  },
  {
    title: "backups are made every day",
    features: ["backups"],
    async begin(home) {
      const { password } = home;
      const kitKey = await home.send("POST backup-kit", { password });
      await home.send("POST backup-kit/confirm", { kitKey, password });
      return {
        change: (step) => home.send("PUT backup-schedule", { everyHours: 12, keep: 5 + step }),
        shows: async (pi, step) =>
          expect(await pi.send("GET backups")).toMatchObject({ schedule: { keep: 5 + step } }),
        nextMorning: () =>
          home.until(async () => {
            const { items } = await home.send<Items<{ madeAt: string }>>("GET backups");
            expect(items.map(({ madeAt }) => madeAt.slice(0, 10))).toContain(
              new Date(home.clock.now()).toISOString().slice(0, 10),
            );
          }),
      };
    },
  },
  {
    title: "a revoked token stays refused",
    features: ["access"],
    async begin(home) {
      const { password } = home;
      const tokens: { id: string; token: string }[] = [];
      for (const name of ["a", "b", "c", "d"])
        tokens.push(await home.send("POST api-tokens", { name, expiresInDays: 3_000, password }));
      return {
        change: (step) => home.send(`POST api-tokens/${tokens[step]?.id}/revoke`, { password }),
        async shows(pi, step) {
          const statuses = [step, step + 1].map((each) =>
            statusOf(pi.send("GET flags", undefined, tokens[each]?.token)),
          );
          expect(await Promise.all(statuses)).toEqual([401, 200]);
        },
      };
    },
  },
  {
    title: "a token works until its true expiry",
    features: ["access"],
    async begin(home) {
      const { password } = home;
      const { token } = await home.send<{ token: string }>("POST api-tokens", {
        name: "script",
        expiresInDays: 500,
        password,
      });
      const { id } = await home.send<{ id: string }>("POST users", {
        name: "ann",
        roles: ["monitor"],
        newPassword: "correct horse battery",
        password,
      });
      const named = (step: number): object => ({ displayName: `Ann ${step}` });
      return {
        ...setting(home, `users/${id}`, (step) => ({ ...named(step), password }), named),
        nextMorning: () => home.shed.send("GET flags", undefined, token),
      };
    },
  },
];
