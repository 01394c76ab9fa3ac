export { assert, BrokenInvariant, unreachable } from './assert.ts';
export { dotenvValue, dotenvValueProblem, isUnquotedValue, quotedDotenvValue } from './dotenv-value.ts';
export type { Brand } from './brand.ts';
export { ByteReader, ByteWriter, compareBytes, equalBytes, hexOf, integerMax, varintBytes, MalformedBytes } from './bytes.ts';
export type { HoldCause, KeptCause, SilenceCause } from './causes.ts';
export { durationText, durationUnitsMs, parseDurationMs } from './duration.ts';
export { envFileProblem } from './env-file.ts';
export { httpAddressOf, isLoopbackHost } from './http-address.ts';
export { losesDigits } from './exact-number.ts';
export { expiryForms, parseExpiryMs } from './expiry.ts';
export { type ProgramResult, programResultIn, programResultLine, programResultVariable } from './program-result.ts';
export { randomSecret, secretBytes, type SecretFormat, secretFormats } from './random-secret.ts';
export { formatAge, formatCount, formatDuration, formatSize, formatTime, formatTimeBetween } from './quantities.ts';
export {
  hasReleasedNextStep,
  isReleasedDiskFull,
  isReleasedLeftRule,
  isReleasedWithoutCluster,
  releasedDroppedRequestsIn,
  releasedHoldCauseIn,
  releasedKeyIn,
  releasedSettingIn,
  releasedShortProblemIn,
  releasedSilenceCauseIn,
} from './released-sentences.ts';
export { repeatedFlagWarnings } from './repeated-flags.ts';
export { platformIdentityIn } from './platform-identity.ts';
export { fileContentProblem, isFileContent, shownPath } from './secret-as-path.ts';
export { hmacSha256, sha256 } from './sha256.ts';
export { shellWord } from './shell-word.ts';
export { parseSizeBytes, sizeUnitsBytes } from './size.ts';
export { storedSubject } from './subject-spelling.ts';
export { percentEncoded, templateForms, templateToken, templateTokenWith } from './template-token.ts';
export { parseTime, type TimeContext, zoneText } from './time.ts';
export { decodeUserFile, encodingOfUserFile, notTextProblem } from './user-file.ts';
export { decodeName, decodeUtf8, encodeUtf8, encodeUtf8Into, isUtf8 } from './utf8.ts';
export { escapeHidden, hiddenCharacters, oneLine } from './visible-text.ts';
export { wordsOf } from './words.ts';
