// Takes a member to a mesh with new keys, which it either founds or follows to. Loaded on first use.
import { moveFormat, type NextMesh, type Succession } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { stateIn } from "@pi-controller/feature/state";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { preparePinRestore } from "@pi-controller/pins";
import { MeshError, type MoveTicket } from "@pi-controller/schema";
import {
  createRoot,
  firstCertificate,
  NodeCertificates,
  nodeKeyOf,
  PasswordHasher,
  protectKeys,
  TrustStore,
} from "@pi-controller/trust";
import { openMoveTicket } from "@pi-controller/trust/rekeying";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { KEY_FILES } from "../storage/data-directory.ts";
import { prepareNextMesh } from "../storage/next-mesh.ts";
import type { LocalNode } from "./local-node.ts";
import { ownVault } from "./own-seal.ts";
import type { MemberSecurity } from "./security.ts";

/** Time for the response to be sent before the member stops. */
const ANSWER_MS = 1_000;

export interface SuccessorComponents {
  readonly activeStop: NextMesh["activeStop"];
  readonly context: StageContext;
  readonly node: Pick<LocalNode, "privateKey" | "self" | "trust">;
  readonly security: Pick<MemberSecurity, "names" | "signCertificates" | "withAuthority">;
  /** Set while the data directory is a copy in memory, where a move would be lost. */
  readonly diskRefusal: MeshError | undefined;
  /** Ends this stage. The next one begins with the prepared files. */
  readonly restart: () => void;
}

export interface Successor extends Succession {
  /**
   * Leaves this mesh, and waits as an unclaimed node with the join token from the ticket.
   *
   * @param origin the API that offered the ticket
   * @throws MeshError as `openMoveTicket`
   */
  follow(ticket: MoveTicket, origin: string): Promise<void>;
}

export function createSuccessor(config: Config, components: SuccessorComponents): Successor {
  const { activeStop, context, diskRefusal, node, restart, security } = components;
  let isMoving = false;

  return {
    found: (password, call, write) =>
      security.withAuthority(password, call, (formerAuthority) =>
        move((directory) =>
          withNewKeys(directory, config, components, (next) => write({ ...next, formerAuthority })),
        ),
      ),
    certify: (password, call) =>
      security.withAuthority(password, call, (key) => security.signCertificates(key)),
    async follow(ticket, origin) {
      if (isMoving) return;
      const own = { node: node.self, privateKey: node.privateKey };
      const { joinToken, meshId, name } = await openMoveTicket(node.trust.view, own, ticket);
      // Join requests always use TLS, which the API also serves on the loopback.
      const joining = { joinToken, origin: origin.replace(/^http:/, "https:") };
      const plan = { mesh: meshId, formerNode: node.self, name, joining, stop: activeStop() };
      await move((directory) =>
        stateIn(directory, manifests.backups, context.component("peer")).open("move", moveFormat).set(plan),
      );
    },
  };

  async function move<Result>(write: (directory: string) => Promise<Result>): Promise<Result> {
    if (diskRefusal !== undefined) throw diskRefusal;
    if (isMoving) throw new MeshError("FAILED_PRECONDITION", "This node is already moving to a new mesh");
    isMoving = true;
    try {
      const result = await prepareNextMesh(config.dataDir, write);
      context.clock.setTimer(restart, ANSWER_MS);
      return result;
    } catch (error) {
      isMoving = false;
      throw error;
    }
  }
}

/** Creates a new identity and certificate authority for this node in `directory`. */
async function withNewKeys<Result>(
  directory: string,
  { tpm }: Config,
  { activeStop, context: { component, env, log }, node: { trust }, security: { names } }: SuccessorComponents,
  use: (next: Omit<NextMesh, "formerAuthority">) => Promise<Result>,
): Promise<Result> {
  const keys = await protectKeys({ directory, files: KEY_FILES, isWanted: tpm, env }, log.component("trust"));
  const { peer, privateKey } = await loadOrCreateIdentity(directory, keys);
  const nodeKey = nodeKeyOf(peer, privateKey);
  const certifier = { ...component("certificates"), now: () => trust.now() };
  const certificates = new NodeCertificates({ ...certifier, names }, { directory, keys });
  try {
    await certificates.start();
    return await use({
      nodeKey,
      activeStop,
      hasher: new PasswordHasher(component("users")),
      createRoot: (meshName) => createRoot(meshName, trust.now()),
      signFirst: (mesh) =>
        firstCertificate({ ...certifier, certificates, nodeKey, nodeName: names.nodeName() }, mesh),
      store: async (meshId, envelopes) => TrustStore.create(directory, meshId, envelopes),
      preparePins: preparePinRestore,
      state: stateIn(directory, manifests.backups, {
        logger: log.component("peer"),
        vault: ownVault(privateKey, manifests.backups.vaultSubject),
      }),
    });
  } finally {
    await certificates.stop();
  }
}
