import { type CommandEntry, command, table } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import {
  deleteServiceOffer,
  getServiceOffer,
  getServiceOfferHistory,
  listServiceOffers,
  type ServiceOffer,
  setServiceOffer,
  undoServiceOffer,
} from "../contract/index.ts";

const { columns } = table(
  (offer: ServiceOffer) => [offer],
  [
    { title: "Cluster", of: ({ cluster }) => cluster },
    { title: "Namespace", of: ({ namespace }) => namespace },
    { title: "Service", of: ({ service }) => service },
    { title: "To", of: ({ to }) => to },
    { title: "Name there", of: ({ host }) => host },
    { title: "Ports", of: ({ ports }) => ports.map(({ port, protocol }) => `${port}/${protocol}`).join(",") },
    { title: "Node ports", isWide: true, of: ({ ports }) => ports.map(({ nodePort }) => nodePort).join(",") },
    { title: "Addresses", isWide: true, of: ({ addresses }) => addresses.join(",") },
    { title: "Network", isWide: true, of: ({ network }) => network },
    { title: "State", of: ({ state }) => state },
    { title: "Message", isOptional: true, of: ({ message }) => message },
  ],
);

export const serviceOfferCommands: readonly CommandEntry[] = [
  command(listServiceOffers, {
    example: "home",
    positional: ["cluster"],
    rows: ({ items }) => items,
    columns,
  }),
  command(getServiceOffer, { example: "home default mqtt edge", rows: (offer) => [offer], columns }),
  command(setServiceOffer, {
    example: "home default mqtt edge",
    rows: (offer) => [offer],
    columns,
    waitFor: {
      what: "both clusters",
      async poll(client, { cluster, namespace, service, to }) {
        const { items } = await client.call(listServiceOffers, { cluster: to });
        const output = items.find(
          (offer) => offer.cluster === cluster && offer.namespace === namespace && offer.service === service,
        );
        if (output === undefined) throw new MeshError("NOT_FOUND", "The offer has been withdrawn meanwhile");
        return output.state === "pending" ? undefined : { output };
      },
    },
    problems: ({ state }) =>
      state === "working" ? [] : ["The offer is saved, but does not work yet. The clusters keep trying."],
  }),
  command(deleteServiceOffer, { example: "home default mqtt edge", emptyText: "The offer was withdrawn." }),
  command(getServiceOfferHistory, { example: "home default mqtt edge" }),
  command(undoServiceOffer, { example: "home default mqtt edge" }),
];
