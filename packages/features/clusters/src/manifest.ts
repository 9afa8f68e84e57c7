import {
  adminOnly,
  defineManifest,
  eventText,
  localEvent,
  meshEvent,
  readableByAll,
} from "@pi-controller/schema";
import * as z from "zod";

const mirrorUrl = z.url({
  protocol: /^https?$/,
  error: "must be a URL such as https://mirror.example.org/k3s",
});

/** `name` is the node's, and `role` is `server` or `agent`. */
const membership = { cluster: z.string(), name: z.string(), role: z.string() };

export const manifest = defineManifest({
  name: "clusters",
  resources: { clusters: readableByAll, kubeconfigs: adminOnly, "k3s-releases": adminOnly },
  events: {
    "kubernetes.node.joined": localEvent(membership, ({ cluster, role }) =>
      eventText.good(`joined cluster ${cluster} as ${role}`),
    ),
    "kubernetes.node.left": localEvent(membership, ({ cluster }) =>
      eventText.info(`left cluster ${cluster}`),
    ),
    "kubernetes.template.omitted": meshEvent({ template: z.string(), problem: z.string() }, ({ template }) =>
      eventText.bad(`could not back up the cluster template ${template}`),
    ),
  },
  stateFiles: {
    /** The contents of the templates that this node holds, encrypted. */
    templates: {
      name: "cluster-templates",
      backup: { part: "cluster-templates" },
      ifLost: "other nodes hand over the contents of cluster templates again",
      whenFull: "refuse",
      isSealed: true,
    },
    /** Exists only while the root helper copies it. */
    stagedManifest: {
      name: "cluster-manifest",
      backup: { omitted: "transient" },
      ifLost: "nothing is lost",
      kind: "scratch",
    },
  },
  vaultSubject: "cluster templates",
  settings: [
    {
      key: "k3s-download-url",
      placeholder: "URL",
      help: "URL to download K3s releases from, followed by VERSION/FILE; change it to use a mirror",
      schema: mirrorUrl,
      defaultValue: "https://github.com/k3s-io/k3s/releases/download",
    },
    {
      key: "k3s-channels-url",
      placeholder: "URL",
      help: "URL of the list of latest K3s versions; change it to use a mirror",
      schema: mirrorUrl,
      defaultValue: "https://update.k3s.io/v1-release/channels",
    },
  ],
});
