import { expect, it } from 'vitest';
import { TOPOLOGY_KINDS } from '../../src/api/topologies.js';
import { openApi } from '../../src/kit/control/http/open-api.js';

it('the published OpenAPI file has the routes and parameters of every topology', () => {
  const { paths } = openApi('1.0.0');
  const served = TOPOLOGY_KINDS.flatMap((kind) => Object.keys(openApi('1.0.0', kind).paths));
  expect(new Set(Object.keys(paths))).toEqual(new Set(served));
  const schema = { required: [], properties: { target: expect.anything(), to: expect.anything() } };
  expect(paths['/v1/failover']).toMatchObject({
    post: { requestBody: { content: { 'application/json': { schema } } } },
  });
});
