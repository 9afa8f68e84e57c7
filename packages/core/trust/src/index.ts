export {
  type CertifyOrder,
  certifyWaiting,
  createRoot,
  firstCertificate,
  inheritedNames,
  isNameCertified,
  rootIssuer,
  waitingRequests,
} from "./certificates/certificate-authority.ts";
export { type CertificateNames, namesOfNode } from "./certificates/certificate-names.ts";
export {
  addressConflicts,
  certificateNeed,
  certificateNeedWatch,
  type NodePlaces,
  nodesToCertify,
} from "./certificates/certificate-needs.ts";
export { NodeCertificates, type NodeNames } from "./certificates/node-certificates.ts";
export { clientTemplate } from "./certificates/profiles.ts";
export {
  type CertificateFacts,
  formatFingerprint,
  readCertificate,
  readRequest,
} from "./certificates/read-certificate.ts";
export { privateNetworks } from "./certificates/request-review.ts";
export { isOverlapping } from "./certificates/root-chains.ts";
export { isConstrained } from "./certificates/root-constraints.ts";
export { createTokenAuthority } from "./certificates/token-authority.ts";
export * from "./crypto/index.ts";
export { askUnverified } from "./enrolment/inquiry/ask-member.ts";
export {
  type RevocationInquiry,
  revocationInquiry,
  type Witness,
} from "./enrolment/inquiry/revocation-inquiry.ts";
export { createEnrolment } from "./enrolment/member/enrolment.ts";
export { dropSpentTokenAuthorities } from "./enrolment/member/join-tokens.ts";
export type { Enrolment, EnrolmentComponents } from "./enrolment/member/types.ts";
export {
  type EnrolmentSecretsOptions,
  loadEnrolmentSecrets,
  wipeEnrolmentSecrets,
} from "./enrolment/pending/enrolment-secrets.ts";
export type * from "./enrolment/use-cases.ts";
export { protectKeys, TPM_KEY } from "./files/key-protection.ts";
export { wipePaths } from "./files/secret-files.ts";
export {
  type ActingUser,
  type AuthorityKey,
  type Keyring,
  packAuthority,
  signAsUser,
  type UserKey,
  unlockUser,
  unpackAuthorityKeys,
  unsealedUser,
  withAuthority,
} from "./keys.ts";
export { addressFilter } from "./limits/address.ts";
export { AddressLimit, type AttemptPolicy } from "./limits/attempts.ts";
export { LoginLimit, limitedKeyring } from "./limits/password-limits.ts";
export {
  authorityContext,
  authorityStatement,
  isKeeper,
  keepersOf,
  overdueStatements,
  publishOverdue,
} from "./statements/building/authority.ts";
export { type FoundedMesh, newMesh } from "./statements/building/mesh.ts";
export { refoundMesh, savedStatements, verifySaved } from "./statements/building/refounding.ts";
export {
  credentialOf,
  newUser,
  resetUser,
  seedSubject,
  type UserSecret,
} from "./statements/building/users.ts";
export { datedBy } from "./statements/dating.ts";
export { trustIntroduction } from "./statements/introduction.ts";
export { SIGNATURES_PER_LIST } from "./statements/kept-signatures-fields.ts";
export { openAuthority, passwordKeyring, userByName, userByTypedName } from "./statements/keyring.ts";
export { editOf, hasSeen } from "./statements/lineage.ts";
export { exchangeWithMajority } from "./statements/majority-exchange.ts";
export { memberGater } from "./statements/member-gater.ts";
export { coversRules, type Merged, type PartEdit, ruleIntersection } from "./statements/merge.ts";
export { networkKeyOf } from "./statements/network-key.ts";
export { redater } from "./statements/redater.ts";
export { coSign, keyOf, signStatement } from "./statements/signed-statement.ts";
export * from "./statements/statements.ts";
export { wasLoginStolen, wasNodeStolen, wasUserStolen } from "./statements/thefts.ts";
export { Trust } from "./statements/trust.ts";
export { createTrustNews, encodeNews, NEWS_METHOD, type TrustNews } from "./statements/trust-news.ts";
export { TrustReplicator, trustCollection } from "./statements/trust-replicator.ts";
export { TrustStore } from "./statements/trust-store.ts";
export type { TrustView } from "./statements/view.ts";
export { clockNoteSchema } from "./time/clock-note.ts";
export { type ClockMachine, TimeConfirmation } from "./time/time-confirmation.ts";
