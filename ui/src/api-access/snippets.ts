/** A command to paste, or a file to save. `test/e2e/api-page.test.ts` runs them all. */
export interface Snippet {
  readonly label: string;
  readonly text: string;
}

export interface FirstCall {
  readonly title: string;
  readonly lead: string;
  readonly manual: "guides/cli" | "guides/sdk" | "reference/api#examples" | "reference/api#python";
  readonly snippets: readonly Snippet[];
}

/** Asks for the token instead of containing it, which keeps it out of the shell's history. @param root in PEM */
export function setUpCommands(root: string): string {
  return `cat > root.pem <<'END'
${root.trim()}
END
export NODE_EXTRA_CA_CERTS="$PWD/root.pem"
printf 'API token: '; read -rs TOKEN; export TOKEN; echo`;
}

/** Lists the nodes in each language. @param origin such as `https://pi-a.local:8080` */
export function firstCalls(origin: string): readonly FirstCall[] {
  const tokenSetting = `${origin.replace("https:", "")}/:_authToken`;
  const curl = `curl --cacert root.pem -H "Authorization: Bearer $TOKEN" \\
  '${origin}/api/v2/nodes'`;
  const python = `import os
import requests

token = os.environ["TOKEN"]
response = requests.get(
    "${origin}/api/v2/nodes",
    headers={"Authorization": f"Bearer {token}"},
    verify="root.pem",
    timeout=10,
)
response.raise_for_status()
for node in response.json()["items"]:
    print(node["name"], node["membership"]["state"])`;
  const installSdk = `npm config set --location=project allow-remote=root \\
  '${tokenSetting}=\${TOKEN}'
npm install '${origin}/api/v2/clients/sdk.tgz'`;
  const typeScript = `import { createFailoverClient } from "@pi-controller/client/failover";

const client = createFailoverClient({
  baseUrl: "${origin}",
  credentials: { bearer: process.env.TOKEN ?? "" },
});
const { items } = await client.nodes.list();
for (const { name, membership } of items) {
  console.log(name, membership.state);
}`;
  const installPictl = `env "npm_config_${tokenSetting}=$TOKEN" \\
  npm install --global --allow-remote=root \\
  '${origin}/api/v2/clients/pictl.tgz'`;
  return [
    {
      title: "curl",
      lead: "Any node answers for the whole mesh.",
      manual: "reference/api#examples",
      snippets: [{ label: "List the nodes", text: curl }],
    },
    {
      title: "Python",
      lead: "It needs the package requests.",
      manual: "reference/api#python",
      snippets: [{ label: "Save as nodes.py, and run: python3 nodes.py", text: python }],
    },
    {
      title: "TypeScript",
      lead: "This node hands out the SDK, for Node 26 or later.",
      manual: "guides/sdk",
      snippets: [
        { label: "Install the SDK in your project", text: installSdk },
        { label: "Save as nodes.mts, and run: node nodes.mts", text: typeScript },
      ],
    },
    {
      title: "Command line",
      lead: "This node hands out pictl, for Node 26 or later.",
      manual: "guides/cli",
      snippets: [
        { label: "Install pictl", text: installPictl },
        { label: "Log in, and list the nodes", text: `pictl login '${origin}' && pictl get nodes` },
      ],
    },
  ];
}
