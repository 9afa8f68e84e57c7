import { hash } from "node:crypto";
import type { SecurityUseCases } from "@pi-controller/access";
import { isBuiltInRole, MeshError, type RoleView, type UserView } from "@pi-controller/schema";
import type { UnclaimedUseCases } from "../routes/setup-routes.ts";
import { nodeId } from "./samples.ts";
import {
  apiTokenView,
  certificateList,
  clientCertificateView,
  FINGERPRINT,
  joinTokenView,
  PASSWORD,
  pendingNode,
  ROOT_PEM,
  rootStatus,
  SECRET,
  SETUP_CODE,
  TOKEN_ID,
  unclaimedStatus,
  userView,
} from "./security-samples.ts";

type Acts = Pick<
  SecurityUseCases,
  "users" | "apiTokens" | "enrolment" | "certificates" | "terminalLogins" | "oidcProviders"
>;

/** Fakes of the use cases that ask the acting user to confirm their password. */
export function memoryActs(): Acts {
  return { users: memoryUsers(), apiTokens, terminalLogins, enrolment, certificates, oidcProviders };
}

/** Fake setup that accepts `SETUP_CODE`. A wrong code locks the sender out. */
export function memorySetup(): UnclaimedUseCases {
  const lockedOut = new Set<string>();
  const checkCode: UnclaimedUseCases["checkCode"] = (code, { address }) => {
    if (code !== SETUP_CODE) {
      lockedOut.add(address);
      const fields = [{ field: "code", message: "this is not the set-up code of the node" }];
      throw new MeshError("INVALID_ARGUMENT", "The set-up code is wrong", { fields });
    }
  };
  const setUp: UnclaimedUseCases["setUp"] = async ({ code }, origin) => {
    checkCode(code, origin);
    return { meshId: "0".repeat(32), node: nodeId(0) };
  };
  return {
    status: (origin) => ({
      ...unclaimedStatus(),
      lockedUntil: lockedOut.has(origin?.address ?? "") ? "2026-11-21T10:01:00.000Z" : null,
    }),
    checkCode,
    async revealCode({ piPassword }) {
      confirm({ password: piPassword });
      return { code: SETUP_CODE };
    },
    setUp,
    previewBackup: async () => ({
      meshName: "home",
      madeAt: "2026-11-21T10:00:00.000Z",
      nodes: [],
      preparations: [],
    }),
    restore: ({ code }, origin) => setUp({ code } as Parameters<typeof setUp>[0], origin),
  };
}

function confirm({ password }: { readonly password: string }): void {
  if (password !== PASSWORD) throw new MeshError("UNAUTHENTICATED", "The password is wrong");
}

function expectId(given: string, id: string): void {
  if (given !== id)
    throw new MeshError("NOT_FOUND", `There is no ${id === FINGERPRINT ? "certificate" : id}`);
}

function memoryUsers(): SecurityUseCases["users"] {
  const users = new Map<string, UserView>();
  for (const [name, role] of Object.entries({ ada: "admin", mona: "monitor" })) {
    const user = userView(name, [role]);
    users.set(user.id, user);
  }
  const roles = new Map<string, RoleView>();
  const get = (id: string) => {
    const user = users.get(id);
    if (user === undefined) throw new MeshError("NOT_FOUND", "There is no such user");
    return user;
  };
  return {
    list: () => [...users.values()],
    get,
    revisionOf: (id) => hash("sha256", JSON.stringify(get(id))).slice(0, 16),
    async create(creation) {
      confirm(creation);
      const user = userView(creation.name, creation.roles);
      if (users.has(user.id)) throw new MeshError("ALREADY_EXISTS", `There is a user ${user.name}`);
      users.set(user.id, user);
      return user;
    },
    async change(id, change) {
      confirm(change);
      const user = { ...get(id), roles: change.roles ?? get(id).roles };
      users.set(id, user);
      return user;
    },
    async remove(id, confirmation) {
      confirm(confirmation);
      users.delete(get(id).id);
    },
    roles: () => [...roles.values()],
    async putRole(name, { description = "", rules, ...confirmation }) {
      confirm(confirmation);
      if (isBuiltInRole(name)) throw new MeshError("FAILED_PRECONDITION", "It is built in");
      const role = { name, description, rules, builtIn: false };
      roles.set(name, role);
      return role;
    },
    async removeRole(name, confirmation) {
      confirm(confirmation);
      if (!roles.delete(name)) throw new MeshError("NOT_FOUND", "There is no such role");
    },
  };
}

const apiTokens: SecurityUseCases["apiTokens"] = {
  list: ({ principal }) => [apiTokenView({ id: principal.userId ?? "", name: principal.userName })],
  async create(request, { principal }) {
    confirm(request);
    const token = apiTokenView({ id: principal.userId ?? "", name: principal.userName });
    return { ...token, name: request.name, token: `pic_${TOKEN_ID}_${SECRET}` };
  },
  async revoke(id, confirmation) {
    confirm(confirmation);
    expectId(id, TOKEN_ID);
  },
};

const terminalLogins: SecurityUseCases["terminalLogins"] = {
  tabletKeyOf: () => undefined,
  begin: () => ({ id: "00000000-0000-4000-8000-000000000000", code: "AAAA-AAAA", expiresInMs: 300_000 }),
  state: () => ({ token: { id: TOKEN_ID, userName: "ada", expiresAt: "2027-01-01T00:00:00.000Z" } }),
  find: (_code, { address }) => ({
    name: "pictl on laptop",
    address,
    isSameAddress: true,
    requestedAt: "2026-11-21T10:00:00.000Z",
    expiresInDays: 30,
  }),
  approve: async (approval) => confirm(approval),
};

const enrolment: SecurityUseCases["enrolment"] = {
  pending: () => [pendingNode()],
  lookUp: async () => pendingNode(),
  knock({ joinToken }) {
    if (joinToken !== TOKEN_ID) throw new MeshError("PERMISSION_DENIED", "This is no knock of a good token");
  },
  revocationOf: () => ({ envelopes: [] }),
  async approve(node, approval) {
    confirm(approval);
    expectId(node, nodeId(7));
    if ("code" in approval && approval.code !== SETUP_CODE) {
      const fields = [{ field: "code", message: "this is not the set-up code of the node" }];
      throw new MeshError("INVALID_ARGUMENT", "The set-up code is wrong", { fields });
    }
    return pendingNode();
  },
  joinTokens: () => [joinTokenView()],
  async createJoinToken(request) {
    confirm(request);
    return { ...joinTokenView(), token: `picjoin_${TOKEN_ID}_${SECRET}` };
  },
  isGoodJoinToken: () => false,
  async revokeJoinToken(id, confirmation) {
    confirm(confirmation);
    expectId(id, TOKEN_ID);
  },
  async revoke(node, request) {
    confirm(request);
    expectId(node, nodeId(4));
  },
  leave: async (confirmation) => confirm(confirmation),
};

const certificates: SecurityUseCases["certificates"] = {
  list: certificateList,
  rootCertificate: () => ROOT_PEM,
  renew: async () => certificateList(),
  rootStatus: async () => rootStatus(),
  async replaceRoot(confirmation) {
    confirm(confirmation);
    return rootStatus();
  },
  async certify(confirmation) {
    confirm(confirmation);
    return certificateList();
  },
  async cancelRootReplacement(confirmation) {
    confirm(confirmation);
    return rootStatus();
  },
  async finishRootReplacement(confirmation) {
    confirm(confirmation);
    return rootStatus();
  },
  clientCertificates: ({ principal }) => [
    clientCertificateView({ id: principal.userId ?? "", name: principal.userName }),
  ],
  async issueClientCertificate(request, { principal }) {
    confirm(request);
    const user = { id: request.userId, name: principal.userName };
    return { ...clientCertificateView(user), certificate: ROOT_PEM };
  },
  async revokeClientCertificate(fingerprint, confirmation) {
    confirm(confirmation);
    expectId(fingerprint, FINGERPRINT);
  },
};

const oidcProvider = {
  id: TOKEN_ID,
  issuer: "https://provider.example",
  clientId: "pi-controller",
  state: "trusted",
  updatedAt: "2026-11-21T10:00:00.000Z",
} as const;

const oidcProviders: SecurityUseCases["oidcProviders"] = {
  list: () => [oidcProvider],
  async trust(confirmation) {
    confirm(confirmation);
    return oidcProvider;
  },
  async revoke(id, confirmation) {
    confirm(confirmation);
    expectId(id, TOKEN_ID);
  },
};
