import { type CustomCommand, contextFlag, readArguments, UsageError } from "@pi-controller/cli-kit";

const flags = {
  pins: { value: "LIST", help: "The pins that programs may use, such as 17,22,27 or 4-13" },
  devices: {
    value: "LIST",
    help: "The buses and devices that they may use, such as i2c-1,i2c-3:0x48,spi-0.0",
  },
  port: { value: "N", help: "Port on localhost (default: 8888; 0 picks a free one)" },
  keep: { help: "Leave pins as they are when a program ends, as pigpiod does" },
  namespace: { value: "NAME", help: "Namespace of the reservations (default: default)" },
  context: contextFlag,
} as const;

export const pigpiodCommand: CustomCommand = {
  summary: "Let gpiozero, pigs, Node-RED and other pigpio programs use the pins of a node",
  description:
    "Serves pigpiod's protocol on localhost, until it is stopped. The protocol has no login, so every user " +
    "of this machine can use the pins and devices that you name.",
  usage: "NODE",
  flags,
  example: "kitchen --pins 17,22,27",
  complete: async (values, words) => (words.length === 0 ? values.names("node") : []),
  async run(args, environment) {
    const { values, words } = readArguments(args, flags);
    const [node] = words;
    if (node === undefined) throw new UsageError("NODE is missing: the node that has the pins");
    const { serve } = await import("./serve.ts");
    await serve({ ...values, node }, environment);
  },
};
