import { ageText, command, type FeatureCli, table } from "@pi-controller/cli-kit";
import {
  deleteQuota,
  getQuota,
  listQuotas,
  listWorkloads,
  type Quota,
  readPodLog,
  setQuota,
} from "../contract/index.ts";
import { appLogsCommand } from "./app-logs.ts";
import { chosenPodNote, followLog, logText } from "./pod-log.ts";
import { serviceOfferCommands } from "./service-offers.ts";

interface ClusterList {
  readonly items: readonly unknown[];
  readonly unreachable: readonly { readonly cluster: string; readonly message: string }[];
}

const problems = ({ unreachable }: ClusterList) =>
  unreachable.map(({ cluster, message }) => `Cluster ${cluster} is missing from this list. ${message}`);

/** Without this note, the problems would be the only output, as if the whole command had failed. */
const emptyNote = ({ items, unreachable }: ClusterList) =>
  items.length === 0 && unreachable.length > 0 ? "Nothing was found in the clusters that responded." : null;

const usageRows = (quotas: readonly Quota[]) =>
  quotas.flatMap((quota) => quota.resources.map((resource) => ({ quota, resource })));
const usage = table(usageRows, [
  { title: "Cluster", of: ({ quota }) => quota.cluster },
  { title: "Namespace", of: ({ quota }) => quota.namespace },
  { title: "Quota", isWide: true, of: ({ quota }) => quota.name },
  { title: "Resource", of: ({ resource }) => resource.name },
  { title: "Used", of: ({ resource }) => resource.used },
  { title: "Limit", of: ({ resource }) => resource.limit },
  { title: "Default per container", of: ({ quota, resource }) => quota.defaults[resource.name] },
]);

export const cli: FeatureCli = {
  nouns: {
    quotas: "clusters quotas",
    "service-offers": "clusters service-offers",
    workloads: "clusters workloads",
  },
  isForClusterApps: true,
  customCommands: { "apps logs": appLogsCommand },
  references: {
    "workloads cluster": "cluster",
    "quotas cluster": "cluster",
    "service-offers cluster": "cluster",
    "service-offers to": "cluster",
  },
  commands: [
    command(listWorkloads, {
      example: "home --namespace default",
      positional: ["cluster"],
      rows: ({ items }) => items,
      columns: [
        { title: "Cluster", of: ({ cluster }) => cluster },
        { title: "Namespace", of: ({ namespace }) => namespace },
        { title: "Name", of: ({ name }) => name },
        { title: "Kind", of: ({ kind }) => kind },
        { title: "Health", of: ({ health }) => health },
        { title: "Ready", of: ({ desired, ready }) => `${ready}/${desired}` },
        { title: "Priority", isWide: true, of: ({ priorityClass }) => priorityClass },
        { title: "Reason", isOptional: true, of: ({ reason }) => reason },
      ],
      moreTables: [
        table(
          ({ items }) =>
            items.flatMap(({ cluster, namespace, pods }) =>
              pods.map((pod) => ({ ...pod, cluster, namespace })),
            ),
          [
            { title: "Cluster", of: ({ cluster }) => cluster },
            { title: "Namespace", of: ({ namespace }) => namespace },
            { title: "Pod", of: ({ name }) => name },
            { title: "Status", of: ({ status }) => status },
            { title: "Restarts", of: ({ restarts }) => restarts },
            { title: "Node", of: ({ nodeName }) => nodeName },
            { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
          ],
        ),
      ],
      note: (list) =>
        list.isTruncated
          ? "More results exist: narrow the list with --namespace or --labels."
          : emptyNote(list),
      problems,
    }),
    command(readPodLog, {
      example: "home default web --watch",
      text: async ({ items }) => logText(items),
      note: chosenPodNote,
      watch: followLog,
    }),
    command(listQuotas, {
      example: "home",
      positional: ["cluster"],
      rows: ({ items }) => usageRows(items),
      columns: usage.columns,
      note: emptyNote,
      problems,
    }),
    command(getQuota, {
      example: "home default",
      rows: (quota) => usageRows([quota]),
      columns: usage.columns,
    }),
    command(setQuota, {
      example: "home default --cpu 2 --memory 2Gi --pods 20",
      rows: (quota) => usageRows([quota]),
      columns: usage.columns,
    }),
    command(deleteQuota, { example: "home default", emptyText: "The quota was removed." }),
    ...serviceOfferCommands,
  ],
};
