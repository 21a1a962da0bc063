import {
  type CallHandler,
  type ExecutionContext,
  HttpException,
  Injectable,
  type NestInterceptor,
  ServiceUnavailableException,
} from '@nestjs/common';
import { catchError, timeout } from 'rxjs';

/** Answers 503 when Redis fails. It needs a timeout, because ioredis queues commands while it is disconnected. */
@Injectable()
export class UnavailableInterceptor implements NestInterceptor {
  intercept(_context: ExecutionContext, next: CallHandler) {
    return next.handle().pipe(
      timeout(2000),
      catchError((cause) => {
        throw cause instanceof HttpException
          ? cause
          : new ServiceUnavailableException('Try again later.', { cause });
      }),
    );
  }
}
