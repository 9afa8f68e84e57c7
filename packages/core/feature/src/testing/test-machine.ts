// The part of a `FeatureContext` that the peer takes from its machine, its keys and its configuration.
import { hash } from "node:crypto";
import type { FileStore } from "@pi-controller/files";
import { type Manifest, MeshError } from "@pi-controller/schema";
import type { FeatureContext, MeshContext } from "../index.ts";
import type { StateStore, Vault } from "../state/index.ts";
import { statePaths } from "../state-paths.ts";
import type { TestNode } from "./test-node.ts";

/** Every user's password. */
export const TEST_PASSWORD = "correct horse battery staple";

/** Root actions and packages fail when they are used. A test that needs them replaces them in the context. */
export function machineContext<Declared extends Manifest>(
  manifest: Declared,
  node: TestNode,
  { files, state }: { readonly files: FileStore | undefined; readonly state: StateStore },
): Omit<FeatureContext<Declared>, keyof MeshContext> {
  type Context = FeatureContext<Declared>;
  const vault = testVault(`${node.id} ${manifest.vaultSubject}`);
  return {
    settings: defaultSettings(manifest) as Context["settings"],
    paths: statePaths(manifest, node.directory),
    state: state.of(manifest, vault),
    vault,
    files: files ?? missing("files"),
    signatures: node.signatures,
    ownEdits: node.ownEdits,
    async confirm(password) {
      if (password !== TEST_PASSWORD) throw new MeshError("UNAUTHENTICATED", "The password is wrong");
    },
    host: missing("host"),
    rootClient: () => missing("rootClient"),
    hasRoot: () => false,
    isSimulated: true,
    packages: missing("packages"),
    apiUrl: () => `https://${node.name}.invalid`,
    hostNames: () => [`${node.name}.invalid`],
    isReady: async () => true,
  };
}

function defaultSettings({ settings = [] }: Manifest): object {
  const toCamelCase = (key: string) => key.replaceAll(/-./g, (match) => match.charAt(1).toUpperCase());
  return Object.fromEntries(settings.map(({ defaultValue, key }) => [toCamelCase(key), defaultValue]));
}

/** Does not encrypt. It only hides the text from a search, and refuses to open it with another key or after a change. */
function testVault(key: string): Vault {
  const seal = (text: string): string =>
    `${hash("sha256", key + text)}:${Buffer.from(text).toString("base64")}`;
  return {
    seal,
    open(sealed) {
      const text = Buffer.from(sealed.split(":")[1] ?? "", "base64").toString();
      if (seal(text) !== sealed)
        throw new MeshError("DATA_LOSS", "It has changed, or was encrypted with another key");
      return text;
    },
  };
}

function missing(name: string): never {
  const get = (_target: object, member: string | symbol) => {
    throw new Error(`This test mesh has no ${name}, but a feature uses ${name}.${String(member)}`);
  };
  return new Proxy({}, { get }) as never;
}
