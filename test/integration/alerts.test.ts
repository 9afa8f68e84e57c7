// Features: alerts, pins
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type ChannelCreation,
  createChannel,
  deleteChannel,
  listAlerts,
  listChannels,
  sendAlert,
  testChannel,
  updateChannel,
} from "@pi-controller/alerts/contract";
import { stopAllPins } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startNtfy, startSmtp, startWebhook } from "../support/alert-receivers.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { createCertificate } from "../support/s3-servers.ts";
import { encodingsOf } from "../support/secrets.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const SECRETS = {
  hook: "hook-4f1c9b7e2d",
  signing: "signing-secret-8a3e5c71",
  topic: "topic-6d2b8f40a1",
  token: "tk_3gd7d2yftt4b8ixyfe9mnmro88o76",
  smtp: "smtp-password-91c4e7",
};
const TEST_TITLE = "Test message from Pi-Controller";

async function startScene() {
  const [trusted, untrusted] = [createCertificate(cleanup), createCertificate(cleanup)];
  const smtp = (security: "starttls" | "tls" | "none", files = trusted) =>
    startSmtp(cleanup, { ...files, security, password: SECRETS.smtp });
  const env = { SSL_CERT_FILE: trusted.certificate };
  const peers = await startMesh(cleanup, 3, { env });
  const [webhook, ntfy, mail, tlsMail, plainMail, untrustedMail] = await Promise.all([
    startWebhook(cleanup, SECRETS.hook, SECRETS.signing),
    startNtfy(cleanup, SECRETS.topic, SECRETS.token),
    smtp("starttls"),
    smtp("tls"),
    smtp("none"),
    smtp("starttls", untrusted),
  ]);
  const emailAt = ({ host }: { readonly host: string }): Omit<ChannelCreation, "name"> => ({
    kind: "email",
    host: "127.0.0.1",
    port: Number(host.split(":")[1]),
    smtpUser: "pis",
    smtpPassword: SECRETS.smtp,
    from: "pis@example.org",
    to: ["ada@example.org"],
  });
  const channels = {
    hook: {
      kind: "webhook",
      url: `http://${webhook.host}/hooks/${SECRETS.hook}`,
      signingSecret: SECRETS.signing,
    },
    phone: { kind: "ntfy", url: `http://${ntfy.host}/${SECRETS.topic}`, accessToken: SECRETS.token },
    mail: emailAt(mail),
  } as const;
  return { peers, webhook, ntfy, mail, tlsMail, plainMail, untrustedMail, channels, emailAt };
}

describe.skipIf(skipWithout(capabilities.alertReceivers))("alerts", () => {
  let scene: Awaited<ReturnType<typeof startScene>>;
  /** In the order in which they send. */
  let senders: PeerProcess[];
  const at = (rank: number) => clientOf(senders[rank] as PeerProcess);

  /** The titles that each receiver has. */
  const titles = async () => [
    (await scene.webhook.messages()).map(({ title }) => title),
    (await scene.ntfy.messages()).map(({ title }) => title),
    (await scene.mail.messages()).map(({ subject }) => subject),
  ];
  const allHave = (title: RegExp) =>
    waitFor(`all receivers have ${title}`, async () => {
      for (const each of await titles()) expect(each).toContainEqual(expect.stringMatching(title));
      return true;
    });

  beforeAll(async () => {
    scene = await startScene();
    senders = scene.peers;
  });

  it("reports the underlying cause when a test fails", async () => {
    const { channels, emailAt, plainMail, tlsMail, untrustedMail } = scene;
    const problemOf = async (channel: Omit<ChannelCreation, "name">) => {
      const view = await at(0).call(createChannel, { name: "trial", ...channel });
      senders = view.senders.flatMap(({ name }) => scene.peers.filter((peer) => peer.name === name));
      const { problem } = await at(0).call(testChannel, { name: "trial" });
      await at(0).call(deleteChannel, { name: "trial" });
      const isGone = async (peer: PeerProcess) =>
        (await clientOf(peer).call(listChannels, {})).items.length === 0;
      for (const peer of senders) await waitFor("the channel is gone", () => isGone(peer));
      return problem;
    };
    expect(await problemOf({ ...channels.hook, signingSecret: "not-the-signing-secret" })).toMatch(
      /returned (403|500)/,
    );
    expect(await problemOf({ ...channels.phone, accessToken: `tk_${"a".repeat(29)}` })).toMatch(
      /401.*unauthorized/,
    );
    expect(await problemOf({ ...channels.mail, smtpPassword: "wrong" })).toMatch(
      /rejected the user name or password.*535/,
    );
    expect(await problemOf({ ...channels.mail, security: "tls" })).toMatch(/does not use TLS/);
    expect(await problemOf(emailAt(plainMail))).toMatch(/could not be encrypted/);
    expect(await problemOf(emailAt(untrustedMail))).toMatch(/certificate is not trusted \(self-signed/);
    expect(await problemOf({ ...emailAt(tlsMail), security: "tls" })).toBeNull();
    expect(await titles()).toEqual([[], [], []]);
    expect(await tlsMail.messages()).toHaveLength(1);
  });

  it("gets an alert past a mail server's spam filter and greylisting, and shows who did not get it", async () => {
    const { emailAt, tlsMail } = scene;
    const { kind, ...server } = { ...emailAt(tlsMail), security: "tls" } as const;
    const to = ["ada@example.org", "grey@example.org", "unknown@example.org"];
    await at(0).call(createChannel, { name: "picky", kind, ...server, topics: ["rules"], delaySeconds: 0 });
    await at(0).call(sendAlert, { title: "Filtered", text: "spam", severity: "info" });
    const mails = async (subject: string) =>
      (await tlsMail.messages()).filter((each) => each.subject === subject);
    await waitFor("the title has arrived", async () => (await mails("Filtered")).length > 0);

    await at(0).call(updateChannel, { name: "picky", ...server, to });
    await at(0).call(sendAlert, { title: "Frost", text: "", severity: "info" });
    await waitFor("the deferred recipient has it", async () => (await mails("Frost")).length > 1);
    expect(await mails("Frost")).toMatchObject([
      { recipients: [to[0]], greeting: expect.not.stringContaining("127.0.0.1") },
      { recipients: [to[1]] },
    ]);
    const [alert] = (await at(0).call(listAlerts, {})).items;
    expect(alert?.refused).toMatchObject([{ problem: expect.stringMatching(/unknown@example.org.*550/) }]);
    await at(0).call(deleteChannel, { name: "picky" });
  });

  it("delivers a test through each kind of channel", async () => {
    for (const [name, channel] of Object.entries(scene.channels)) {
      // Not all topics, since this machine's disk may really be nearly full.
      await at(0).call(createChannel, {
        name,
        ...channel,
        delaySeconds: 3,
        topics: ["nodes", "rules", "stops"],
      });
      const isKnown = async () =>
        (await at(2).call(listChannels, {})).items.some(
          (each) => each.name === name && each.senders.length > 0,
        );
      await waitFor("the other node knows the channel", isKnown);
      expect(await at(2).call(testChannel, { name })).toMatchObject({ problem: null });
    }
    await allHave(new RegExp(TEST_TITLE));
    expect(await titles()).toEqual([[TEST_TITLE], [TEST_TITLE], [TEST_TITLE]]);
  });

  it("sends each receiver exactly one message when the sending node is killed", async () => {
    const knowsAllSenders = async (rank: number) =>
      (await at(rank).call(listChannels, {})).items.every((channel) => channel.senders.length === 3);
    for (const rank of [1, 2]) await waitFor("the senders know each other", () => knowsAllSenders(rank));
    await senders[0]?.kill("SIGKILL");
    await allHave(/is down/);
    const isSettled = async (rank: number) =>
      (await at(rank).call(listChannels, {})).items.every(({ waiting }) => waiting === 0);
    for (const rank of [1, 2]) await waitFor("nothing is waiting", () => isSettled(rank));
    const expected = [TEST_TITLE, `${senders[0]?.name} is down`];
    expect(await titles()).toEqual([expected, expected, expected]);
  });

  it("links each receiver to the page of the node that is down, on a node that is up", async () => {
    const [alert] = (await at(1).call(listAlerts, {})).items;
    const link = `${senders[1]?.url}/nodes/${alert?.node}`;
    expect((await scene.webhook.messages())[1]).toMatchObject({ url: link });
    expect((await scene.ntfy.messages())[1]).toMatchObject({ click: link });
    expect((await scene.mail.messages())[1]?.text).toContain(link);
  });

  it("reports an emergency stop exactly once, and treats names as plain text", async () => {
    const title = "Küche <b>\r\nBcc: eve@example.org =?UTF-8?Q?x?=";
    await at(2).call(sendAlert, { title, text: "$(reboot)\n.\nQUIT", severity: "critical" });
    await allHave(/^Küche/);
    await at(2).call(stopAllPins, { reason: "smoke" });
    const alerts = await waitFor("the stop has been reported", async () => {
      const { items } = await at(2).call(listAlerts, {});
      return items.length >= 3 && items.every(({ delivered }) => delivered.length === 3) && items;
    });
    expect(alerts).toMatchObject([
      { title: "Emergency stop on all nodes" },
      { topic: "rules" },
      { topic: "nodes" },
    ]);
    for (const received of await titles()) {
      expect(received[2]?.replace("\u200b", "")).toContain("Küche <b> Bcc: eve@example.org =?UTF-8?Q?x?=");
      expect(received.filter((each) => each.includes("is down"))).toHaveLength(1);
    }
    const email = (await scene.mail.messages())[2];
    expect(email?.recipients).toEqual(["ada@example.org"]);
    expect(email?.headers).not.toContain("Bcc");
    expect(email?.text.replaceAll("\r", "")).toContain("$(reboot)\n.\nQUIT");
  });

  it("leaves no secret readable in a log or a data directory", async () => {
    for (const peer of scene.peers) await peer.kill("SIGKILL");
    const forms = Object.values(SECRETS).flatMap(encodingsOf);
    for (const peer of scene.peers) {
      const files = readdirSync(peer.dataDirectory, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ name, parentPath }) => join(parentPath, name));
      expect(files).toContain(join(peer.dataDirectory, "alert-channels"));
      const hasSecret = (content: Buffer) => forms.some((form) => content.includes(form));
      expect(files.filter((file) => hasSecret(readFileSync(file)))).toEqual([]);
      expect(hasSecret(Buffer.from(peer.log))).toBe(false);
    }
  });
});
