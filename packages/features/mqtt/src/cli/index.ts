import { command, type FeatureCli, plainText, tableText } from "@pi-controller/cli-kit";
import { getMqtt, type MqttConnection, type MqttOverview, setMqtt } from "../contract/index.ts";

export const cli: FeatureCli = {
  commands: [
    command(getMqtt, { text: overviewText }),
    command(setMqtt, {
      positional: ["url"],
      example: "mqtts://broker.local --user-name pis --broker-password --role family",
      text: async (connection) =>
        `${connectionText(connection)}\nSee each node's status with: pictl mqtt get\n`,
    }),
  ],
};

function connectionText(connection: MqttConnection): string {
  const { baseTopic, caCertificate, discoveryPrefix, hasPassword, role, url, userName } = connection;
  const login =
    userName === undefined ? "none" : `${userName}, ${hasPassword ? "with" : "without"} a password`;
  return [
    `Broker:            ${url}${caCertificate === undefined ? "" : " (own certificate authority)"}`,
    `User:              ${login}`,
    `Role:              ${role}`,
    `Discovery prefix:  ${discoveryPrefix}`,
    `Base topic:        ${baseTopic}`,
  ]
    .map((line) => `${plainText(line)}\n`)
    .join("");
}

async function overviewText({ connection, nodes }: MqttOverview, width: number | undefined): Promise<string> {
  const settings =
    connection === null
      ? "No broker is connected. Add one with: pictl mqtt set URL\n"
      : connectionText(connection);
  if (nodes.length === 0) return settings;
  const table = await tableText(
    nodes,
    [
      { title: "Node", of: ({ name }) => name },
      { title: "State", of: ({ state }) => state },
      { title: "Devices", of: ({ devices }) => devices },
    ],
    width,
  );
  // Below the table, which would cut them short.
  const notes = nodes
    .flatMap(({ lastRefusal, name, problem }) => [
      ...(problem === null ? [] : [`${name}: ${problem}`]),
      ...(lastRefusal === null
        ? []
        : [
            `${name} rejected a command for ${lastRefusal.device} at ${lastRefusal.at}: ${lastRefusal.reason}`,
          ]),
    ])
    .map((line) => `${plainText(line)}\n`)
    .join("");
  return [settings, table, notes].filter((part) => part !== "").join("\n");
}
