import { adminOnly, defineManifest, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

const mirrorUrl = z.url({
  protocol: /^https?$/,
  error: "must be a URL such as https://mirror.example.org/k3s",
});

export const manifest = defineManifest({
  name: "clusters",
  resources: { clusters: readableByAll, kubeconfigs: adminOnly, "k3s-releases": adminOnly },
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
