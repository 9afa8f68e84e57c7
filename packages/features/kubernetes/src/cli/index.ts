import { ageText, command, type FeatureCli } from "@pi-controller/cli-kit";
import { listClusterPins } from "../contract/public.ts";

export const cli: FeatureCli = {
  commands: [
    command(listClusterPins, {
      name: "clusters list-pins",
      rows: ({ items }) => items,
      columns: [
        { title: "Namespace", of: ({ namespace }) => namespace },
        { title: "Kind", of: ({ kind }) => kind },
        { title: "Name", of: ({ name }) => name },
        { title: "Pin", of: ({ resources }) => resources.join(", ") },
        { title: "Node", of: ({ kubeName }) => kubeName },
        { title: "State", of: ({ state }) => state },
        { title: "For", of: ({ since }) => ageText(since) },
        { title: "Pod", of: ({ pods }) => pods.join(", ") },
        { title: "Why", of: ({ message }) => message },
      ],
    }),
  ],
};
