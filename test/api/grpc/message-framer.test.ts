import { MessageFramer } from '../../../src/api/grpc/calls/message-framer';
import { framed } from './raw-call';

test('messages come out the same however their bytes are cut into chunks', () => {
  const messages = [3, 0, 300, 0, 1].map((length, i) => ({ body: Buffer.alloc(length, i + 1), isCompressed: i === 2 }));
  const bytes = Buffer.concat(messages.map(({ body, isCompressed }) => framed(body, isCompressed)));
  for (let size = 1; size <= bytes.length; size++) {
    const framer = new MessageFramer();
    const found = [];
    for (let at = 0; at < bytes.length; at += size) {
      framer.push(bytes.subarray(at, at + size));
      while (framer.nextLength() !== undefined) {
        const body = framer.nextBody();
        if (body === undefined) break;
        found.push({ body, isCompressed: framer.isCompressed });
      }
    }
    expect(found).toEqual(messages);
  }
});
