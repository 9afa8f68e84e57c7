import { requesterOf, rivals } from "@pi-controller/pins/testing";
import { systemClock } from "@pi-controller/runtime";
import {
  type AuthorityKey,
  type Envelope,
  networkKeyOf,
  newMesh,
  PasswordHasher,
  type StatementOf,
  type StatementSigner,
  signStatement,
  toBase64Url,
} from "@pi-controller/trust";
import { type TestNode, testCost, testNode } from "@pi-controller/trust/testing";

/** A mesh that was founded, with all its members: what each of their disks holds when a simulation begins. */
export interface Founding {
  readonly meshId: string;
  readonly envelopes: readonly Envelope[];
  readonly nodes: readonly TestNode[];
  /** Unsealed for as long as the simulation lasts: nobody types passwords in it. */
  readonly authority: AuthorityKey;
  readonly networkKey: Uint8Array;
}

/**
 * Founds a mesh of so many members.
 *
 * @param nowMs when, ms since 1970
 */
export async function found(members: number, nowMs: number): Promise<Founding> {
  const nodes = Array.from({ length: members }, (_, index) => testNode(index));
  const [first] = nodes;
  if (first === undefined) throw new RangeError("A mesh has a member at least");
  const founded = await newMesh(
    { hasher: new PasswordHasher({ clock: systemClock() }, { cost: testCost }) },
    {
      meshName: "simulated",
      userName: "ada",
      password: "nobody logs in here",
      rootCertificate: "-----BEGIN CERTIFICATE-----\nnone\n-----END CERTIFICATE-----\n",
      rootKey: new Uint8Array(138),
      node: first.key,
      nowMs,
    },
  );
  const { authority } = founded;
  const issuedAt = new Date(nowMs).toISOString();
  const signer: StatementSigner = {
    sign: (draft, keys) => signStatement({ version: 1, issuedAt, ...draft }, keys),
  };
  const entries = nodes.slice(1).map(({ node, key }) =>
    signer.sign(
      {
        kind: "member",
        node,
        boxKey: toBase64Url(key.box.publicKey),
        admittedBy: { kind: "authority", user: authority.user.user.id },
      },
      [authority],
    ),
  );
  const users = rivals.map((name) => userStatement(signer, name, issuedAt, authority));
  return {
    meshId: founded.meshId,
    envelopes: [...founded.envelopes, ...entries, ...users],
    nodes,
    authority,
    networkKey: networkKeyOf({ envelopes: () => founded.envelopes }),
  };
}

/** A user that the mesh knows, and who never logs in: they have no password. */
function userStatement(
  signer: StatementSigner,
  name: string,
  createdAt: string,
  authority: AuthorityKey,
): Envelope {
  const { userId } = requesterOf(name);
  const key = testNode(`user ${name}`).key;
  return signer.sign(
    {
      kind: "user",
      id: userId as StatementOf<"user">["id"],
      name,
      signingKey: toBase64Url(key.box.publicKey),
      boxKey: toBase64Url(key.box.publicKey),
      roles: ["operator"],
      createdAt,
      disabled: false,
      deleted: false,
      oidcSubject: null,
    },
    [authority],
  );
}
