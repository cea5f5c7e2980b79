package dev.lockstep.interfaces.volumes.docker;

import org.eclipse.jetty.http.HostPortHttpField;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;

/// Creates HTTP connections that ignore the `Host` header. Docker 20.10 derives the header from the path of the
/// socket and therefore sends an empty value, which Jetty would reject.
final class EngineConnections extends HttpConnectionFactory {
    private static final HttpField ANY_HOST = new HostPortHttpField("localhost");

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
        HttpConnection connection = new HttpConnection(getHttpConfiguration(), connector, endPoint) {
            @Override
            protected RequestHandler newRequestHandler() {
                return new RequestHandler() {
                    @Override
                    public void parsedHeader(HttpField field) {
                        super.parsedHeader(field.getHeader() == HttpHeader.HOST ? ANY_HOST : field);
                    }
                };
            }
        };
        return configure(connection, connector, endPoint);
    }
}
