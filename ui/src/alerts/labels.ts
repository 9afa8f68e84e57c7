import type { ChannelKind, Topic } from "@pi-controller/alerts/contract";

export const kindLabels: Readonly<Record<ChannelKind, string>> = {
  ntfy: "ntfy",
  email: "Email",
  webhook: "Webhook",
};

export const topicLabels: Readonly<Record<Topic, string>> = {
  nodes: "Node down or back",
  voltage: "Under-voltage",
  temperature: "Overheating",
  disks: "Full or worn disk",
  backups: "Failed backup",
  jobs: "Failed job",
  stops: "Emergency stop",
  sensors: "Failed sensor or device",
  rules: "Alerts from rules",
};
