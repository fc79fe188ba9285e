/** The oldest version of Node.js in the `engines` of @platformatic/kafka. */
const [MIN_MAJOR, MIN_MINOR] = [22, 22];

/** Returns a message if the Kafka client cannot run on this version of Node.js, such as `20.19.0`. */
export function describeUnsupportedNode(version: string): string | undefined {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major > MIN_MAJOR || (major === MIN_MAJOR && minor >= MIN_MINOR)) return undefined;
  return (
    `a relay to kafka:// needs Node.js ${MIN_MAJOR}.${MIN_MINOR} or later, but this is ${version}. Upgrade Node.js ` +
    'for the relay, and then install ledger-node again, because npm leaves out the Kafka client on older versions'
  );
}
