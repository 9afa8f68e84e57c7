// Requests each URL with java.net.http. See clients.ts for the interface.
void main(String[] urls) throws InterruptedException {
  var token = System.getenv("TOKEN");
  try (var client = java.net.http.HttpClient.newHttpClient()) {
    for (var url : urls) {
      var request = java.net.http.HttpRequest.newBuilder(URI.create(url));
      if (token != null) request.header("Authorization", "Bearer " + token);
      try {
        IO.println(client.send(request.build(), java.net.http.HttpResponse.BodyHandlers.discarding()).statusCode());
      } catch (IOException error) {
        IO.println(error.toString().replace('\n', ' '));
      }
    }
  }
}
