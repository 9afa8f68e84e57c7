import { command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  alertChannels,
  type ChannelView,
  createChannel,
  deleteChannel,
  getChannel,
  listAlerts,
  listChannels,
  sendAlert,
  TOPICS,
  testChannel,
  updateChannel,
} from "../contract/index.ts";

const columns = [
  { title: "Name", of: ({ name }: ChannelView) => name },
  { title: "Display name", of: ({ displayName }: ChannelView) => displayName ?? null, isOptional: true },
  {
    title: "Kind",
    of: ({ format, kind }: ChannelView) => (format && format !== "json" ? `${kind} (${format})` : kind),
  },
  { title: "State", of: ({ state }: ChannelView) => state },
  { title: "Waiting", of: ({ waiting }: ChannelView) => waiting },
  { title: "Delivered", of: ({ deliveredAt }: ChannelView) => deliveredAt },
  { title: "Senders", of: ({ senders }: ChannelView) => senders.map(senderText).join(", ") },
  {
    title: "Topics",
    of: ({ topics }: ChannelView) => (topics.length === TOPICS.length ? "all" : topics.join(",")),
  },
  { title: "Delay", of: ({ delaySeconds }: ChannelView) => `${delaySeconds}s`, isWide: true },
  { title: "Problem", of: ({ problem }: ChannelView) => problem, isOptional: true },
] as const;

export const cli: FeatureCli = {
  commands: [
    command(listAlerts, {
      rows: ({ items }) => items,
      columns: [
        { title: "Time", of: ({ at }) => at },
        { title: "Severity", of: ({ severity }) => severity },
        { title: "Alert", of: ({ title }) => title },
        { title: "Delivered by", of: ({ delivered }) => delivered.join(", ") },
        { title: "Waiting for", of: ({ waiting }) => waiting.join(", ") || null, isOptional: true },
        {
          title: "Refused by",
          of: ({ refused }) =>
            refused.map(({ channel, problem }) => `${channel}: ${problem}`).join("; ") || null,
          isOptional: true,
        },
        { title: "Details", of: ({ text }) => text, isWide: true },
      ],
    }),
    command(listChannels, {
      name: "alerts channels list",
      rows: ({ items }) => items,
      columns,
      note: ({ items }) =>
        items.length === 0
          ? "No alert channels are set up, so nobody is notified of failures. See: pictl alerts channels create --help"
          : null,
    }),
    command(getChannel, {
      name: "alerts channels get",
      rows: (channel) => [channel],
      columns,
      example: "phone",
    }),
    command([createChannel, updateChannel], {
      rows: (channel) => [channel],
      columns,
      note: ({ name }) => `To test it, run: pictl alerts channels test ${name}`,
    }),
    command(createChannel, {
      name: "alerts channels create",
      example: "phone ntfy --url https://ntfy.example.org/TOPIC",
    }),
    command(updateChannel, { name: "alerts channels update", example: "phone --delay-seconds 300" }),
    command(deleteChannel, { name: "alerts channels delete", example: "phone" }),
    command(alertChannels.procedures.history, { name: "alerts channels history", example: "phone" }),
    command(alertChannels.procedures.undo, { name: "alerts channels undo", example: "phone" }),
    command(testChannel, {
      name: "alerts channels test",
      example: "phone",
      text: async ({ problem, sender }) => (problem === null ? `${sender} delivered a test message.\n` : ""),
      problems: ({ problem, sender }) =>
        problem === null ? [] : [`The test from ${sender} failed. ${problem}`],
    }),
    command(sendAlert, {
      example: '"The freezer is open" --severity critical',
      text: async ({ channels }) => `Queued for ${channels.join(", ")}.\n`,
    }),
  ],
};

function senderText({ isAlive, name }: ChannelView["senders"][number]): string {
  return isAlive ? name : `${name} (down)`;
}
